"""Fixtures that install Copyhold's CRDs."""

from functools import partial

import pytest

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, Kind, kinds
from tests.support.api import Api, Manifest, Reply, eventually

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@pytest.fixture(scope="session")
def crds(admin: Api) -> tuple[Kind, ...]:
    """Copyhold's CRDs on the run's server. They are never deleted, because other tests may be using them.

    The apply is idempotent, so every worker may run it at any time.
    """
    return install_crds(admin, kinds())


@pytest.fixture(scope="session")
def family_crds(admin: Api) -> tuple[Kind, ...]:
    """The CRDs of all API groups."""
    return install_crds(admin, kinds(EVERY))


def conditions_of(live: Manifest) -> dict[str, Manifest]:
    """The conditions of an object by their type; none while its status, or the list in it, is null."""
    return {one["type"]: one for one in (live.get("status") or {}).get("conditions") or ()}


def established(definition: Manifest) -> bool:
    """Whether the CRD is established."""
    return bool(conditions_of(definition).get("Established", {}).get("status") == "True")


def install_crds(admin: Api, served: tuple[Kind, ...]) -> tuple[Kind, ...]:
    """Apply the CRDs of these kinds, and wait until they are served."""
    for kind in served:
        eventually(partial(_applied, admin, crd(kind))).expect(200, 201)
    for kind in served:
        eventually(partial(_served, admin, kind))
    return served


def _applied(admin: Api, manifest: Manifest) -> Reply:
    """Apply with force, because a reused server may have another field manager."""
    reply = admin.apply(manifest, manager="copyhold-tests", force=True)
    assert reply.status != 409, "another worker wrote at the same moment"
    return reply


def _served(admin: Api, kind: Kind) -> bool:
    """Whether the kind is established and reachable. The server starts serving it shortly after it is established."""
    definition = admin.request("GET", f"{DEFINITIONS}/{kind.crd_name}").expect(200).body
    conditions = conditions_of(definition)
    assert conditions.get("NamesAccepted", {}).get("status") != "False", conditions["NamesAccepted"]["message"]
    return established(definition) and admin.request("GET", f"/apis/{kind.api_version}/{kind.plural}", limit=1).status == 200
