"""The fixtures that make a server know our kinds."""

from functools import partial

import pytest

from apis.crd import crd
from apis.kind import EVERY, Kind, kinds
from tests.support.api import Api, Manifest, Reply, eventually

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@pytest.fixture(scope="session")
def crds(admin: Api) -> tuple[Kind, ...]:
    """All our kinds, served by the run's real server. They are installed once and left: other tests may be using them.

    Server-side apply of the same text changes nothing, so every worker of a run may do this at any time.
    """
    return install_crds(admin, kinds())


@pytest.fixture(scope="session")
def family_crds(admin: Api) -> tuple[Kind, ...]:
    """The same of every family."""
    return install_crds(admin, kinds(EVERY))


def conditions_of(live: Manifest) -> dict[str, Manifest]:
    """The conditions of an object by their type; none while its status, or the list in it, is null."""
    return {one["type"]: one for one in (live.get("status") or {}).get("conditions") or ()}


def established(definition: Manifest) -> bool:
    """Whether the server has taken a CustomResourceDefinition."""
    return bool(conditions_of(definition).get("Established", {}).get("status") == "True")


def install_crds(admin: Api, served: tuple[Kind, ...]) -> tuple[Kind, ...]:
    """Apply the CRDs of these kinds, and wait until they are served."""
    for kind in served:
        eventually(partial(_applied, admin, crd(kind))).expect(200, 201)
    for kind in served:
        eventually(partial(_served, admin, kind))
    return served


def _applied(admin: Api, manifest: Manifest) -> Reply:
    """Forced, since a server that is kept may know another manager."""
    reply = admin.apply(manifest, manager="copyhold-tests", force=True)
    assert reply.status != 409, "another worker wrote at the same moment"
    return reply


def _served(admin: Api, kind: Kind) -> bool:
    """Established, and reachable: the server begins to serve a kind a moment after it says so."""
    definition = admin.request("GET", f"{DEFINITIONS}/{kind.crd_name}").expect(200).body
    conditions = conditions_of(definition)
    assert conditions.get("NamesAccepted", {}).get("status") != "False", conditions["NamesAccepted"]["message"]
    return established(definition) and admin.request("GET", f"/apis/{kind.api_version}/{kind.plural}", limit=1).status == 200
