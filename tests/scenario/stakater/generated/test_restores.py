"""An instance that syncs takes the generated values of its restored objects."""

from typing import Any

import pytest

from copyhold.apis.meta import ROTATE_GENERATED
from copyhold.manager.kube.client import ApiCluster
from tests.scenario.stakater.generated.database import Database
from tests.support import velero
from tests.support.api import Manifest, eventually, ref
from tests.support.templates import TemplateStage

KINDS = pytest.mark.parametrize("kind", ["v1", "v2"])


def backed_up(stage: TemplateStage, kind: str) -> tuple[Database, dict[str, str], list[Manifest]]:
    stage.manager()
    database = Database(stage, kind).install()
    return database, database.content(), velero.back_up(stage.api, database.secret, database.settings)


def lose(database: Database) -> None:
    for manifest in (database.instance, database.secret, database.settings):
        database.stage.delete(manifest)


def test_a_restored_namespace_keeps_its_values(stage: TemplateStage) -> None:
    database, content, saved = backed_up(stage, "cluster")
    namespace = stage.read(ref("v1", "Namespace", database.space))
    stage.api.delete(namespace).expect(200, 202)
    stage.gone(namespace, timeout=60)
    velero.restore(stage.api, namespace)
    stage.becomes(database.instance, lambda live: "a restore from a backup may still create it" in str(live["status"]))
    for manifest in saved:
        velero.restore(stage.api, manifest)
    database.shows(**content)
    database.restart()
    assert database.content() == content


@pytest.mark.soak
@KINDS
@pytest.mark.parametrize("position", [0, 1, 2])
def test_a_restored_instance_keeps_the_values_in_any_order(stage: TemplateStage, kind: str, position: int) -> None:
    database, content, saved = backed_up(stage, kind)
    saved.insert(position, stage.read(database.instance))
    lose(database)
    for manifest in saved:
        velero.restore(stage.api, manifest)
        stage.managers[0].idle()
    database.shows(**content)
    assert database.content() == content


@pytest.mark.soak
@KINDS
def test_an_update_from_a_backup_replaces_the_stored_values(stage: TemplateStage, kind: str) -> None:
    database, content, (secret, _) = backed_up(stage, kind)
    lose(database)
    assert database.install().values()["password"] != content["password"]
    velero.update(stage.api, secret).expect(200)
    database.restart()
    stage.api.merge_patch(secret, {"stringData": {"password": "drift"}}).expect(200)
    database.shows(password=content["password"], uri=content["uri"], key=content["key"])
    database.annotate(ROTATE_GENERATED, "1")
    eventually(lambda: database.values()["password"] != content["password"])


@pytest.mark.soak
@KINDS
def test_a_value_that_is_restored_between_the_plan_and_the_apply_is_kept(stage: TemplateStage, kind: str) -> None:
    database, _, _ = backed_up(stage, kind)
    patch = {"metadata": {"labels": {velero.RESTORE_NAME: "manual-1"}}, "stringData": {"password": "set-by-hand"}}

    class Restoring:
        """Restores the password while the controller stores the rendering of an edit."""

        def __init__(self, inner: ApiCluster) -> None:
            self._inner = inner

        def __getattr__(self, name: str) -> Any:
            return getattr(self._inner, name)

        async def replace(self, resource: Any, manifest: Manifest) -> Manifest:
            if resource.kind == "Secret":
                stage.api.merge_patch(database.secret, patch).expect(200)
            return await self._inner.replace(resource, manifest)

    stage.managers[0].wrap = Restoring
    database.restart()
    database.keep().set_port("6432")
    database.shows(password="set-by-hand", uri="postgres://app:set-by-hand@db:6432")
