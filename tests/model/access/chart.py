"""The controller's arguments, and the objects to apply, with and without the limit on impersonation."""

from tests.support.controller_rbac import CONTROLLER_POLICIES, FOLDER, UNLIMITED
from tests.support.deploy.rendered import args
from tests.support.manifests import manifests_in

ARGS = args(manifests_in((FOLDER / "deployment.yaml").read_text()))


def unlimited():
    """An installation that has switched the limit off. A new site has its objects."""
    return {"args": [*ARGS, "--may-impersonate=*/*"], "objects": []}


def limited():
    """The default installation."""
    return {"args": ARGS, "objects": [UNLIMITED | {"rules": []}, *CONTROLLER_POLICIES]}
