"""The roles of a controller that may not list Secrets."""

import pytest

from copyhold.apis.meta import Ref
from copyhold.manager.cli.apply.rules.grants import CONTROLLER, grants_of
from copyhold.policy.rbac.generated import is_for_controller
from copyhold.policy.rbac.root_binding import is_replaced, is_stranded
from tests.support.api import ref
from tests.support.printed_rbac import printed_rbac

VERSION = "copyhold.dev/v1alpha1"
FLAG = "--grant-watch-to=tools/own"
TENANCY = [
    ref(VERSION, "Tenant", "shop"),
    *(ref("v1", "Namespace", name) | {"metadata": {"name": name, "labels": {"copyhold.dev/tenant": "shop"}}} for name in "ab"),
]
SELECTOR = {"selector": {"matchLabels": {"share": "all"}}}


def secret(namespace, name="", **fields):
    return (
        {"apiVersion": "v1", "kind": "Secret"} | {k: v for k, v in {"namespace": namespace, "name": name}.items() if v} | fields
    )


def copies(*sources):
    return {"namespacedItems": list(sources)}


def context(source):
    return {"context": {"resources": [source | {"index": "s"}]}, "targets": [ref("v1", "ConfigMap", "x")]}


def output(group, *words, home=None):
    """The objects by key, and the warnings. With a `home`, the parent is a TenantResource."""
    kind = "TenantResource" if home else "GlobalTenantResource"
    parent = ref(VERSION, kind, "app", home) | {"spec": {"serviceAccount": {"name": "runner"}, "resources": [group]}}
    printed = printed_rbac(*words, given=[parent, *TENANCY])
    return {Ref.of(each).key: each for each in printed.objects}, printed.warnings


@pytest.mark.parametrize(
    ("home", "group", "watched", "is_polled"),
    [
        (None, copies(secret("vault", "db"), secret("a", "tls")), {"vault/db", "a/tls"}, False),
        (None, context(secret("vault", "db")), {"vault/db"}, False),
        (None, context(secret("", "db")), set(), True),
        (None, copies(secret("vault", "db"), secret("vault", **SELECTOR)), {"vault/db"}, True),
        (None, copies(secret("vault", "db", kind="ConfigMap")), set(), False),
        (None, {"targets": [ref("v1", "Secret", "db")]}, set(), False),
        ("a", copies(secret("", "db"), secret("b", "tls")), {"a/db", "b/tls"}, False),
        ("a", copies(secret("vault", "db")), set(), False),
        ("a", copies(secret("b", **SELECTOR)), set(), True),
    ],
)
def test_the_controller_may_watch_exactly_the_named_secrets_that_the_parent_may_read(home, group, watched, is_polled):
    objects, warnings = output(group, FLAG, home=home)
    granted = {(f"{each.namespace}/{each.name}", each.verb) for each in grants_of(objects).get(CONTROLLER, ())}
    assert granted == {(source, verb) for source in watched for verb in ("list", "watch")}
    assert ("only at the resync" in warnings) == is_polled
    assert "--scope namespace" not in warnings
    subjects = [one for key, each in objects.items() if is_for_controller(key.name) for one in each.get("subjects", ())]
    assert all((one["namespace"], one["name"]) == ("tools", "own") for one in subjects)
    assert CONTROLLER not in grants_of(output(group, home=home)[0])


def test_a_tenant_needs_no_cluster_scoped_object():
    assert all(key.namespace for key in output(copies(secret("b", "db")), FLAG, home="a")[0])


@pytest.mark.parametrize("home", [None, "a"])
@pytest.mark.parametrize(("before", "after"), ["ab", "ba"])
def test_the_roles_for_a_former_source_are_replaced_and_do_not_outlive_their_root(home, before, after):
    old, new = (output(copies(secret(namespace, f"db-{namespace}")), FLAG, home=home)[0] for namespace in (before, after))
    keys = [key for key in old if is_for_controller(key.name)]
    assert [(is_replaced(key, old), is_replaced(key, new), is_stranded(key, {})) for key in keys] == [(False, True, True)] * 2
