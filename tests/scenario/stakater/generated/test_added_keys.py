"""An edit adds a generated key to an applied Secret, in which another client has already set that key."""

from base64 import b64decode

import pytest

from tests.scenario.stakater.generated.database import GOTEMPLATE, Database
from tests.support import velero
from tests.support.api import eventually, ref
from tests.support.templates import TemplateStage

KINDS = pytest.mark.parametrize("kind", ["v1", "v2"])
THEIRS = "of-another-client"


def with_token(value: str) -> str:
    return GOTEMPLATE.replace("stringData:", f'stringData:\n  a-token: "{value}"').replace("port:", "edited: done, port:")


def shared(stage: TemplateStage, kind: str, **sync: object) -> Database:
    stage.manager()
    database = Database(stage, kind, **sync).install().keep()
    stage.api.merge_patch(database.secret, {"stringData": {"a-token": THEIRS}}).expect(200)
    return database


@pytest.mark.soak(but="v1")
@KINDS
def test_the_key_keeps_its_value_and_later_drift_is_repaired(stage: TemplateStage, kind: str) -> None:
    database = shared(stage, kind)
    password = database.values()["password"]
    database.edit_template(gotemplate=with_token("{{ randAlphaNum 24 }}"))
    database.shows(edited="done")
    edited = database.values()
    assert edited["a-token"] == THEIRS

    stage.api.merge_patch(database.secret, {"stringData": {"a-token": "drift"}}).expect(200)
    database.shows(**edited)
    database.edit_template(gotemplate=GOTEMPLATE)
    database.shows(password=password)


@pytest.mark.soak
@pytest.mark.parametrize(("kind", "value"), [("v1", "{{ $password }}"), ("v2", "app:{{ $password }}")])
def test_a_key_that_repeats_a_kept_password_replaces_neither_value(stage: TemplateStage, kind: str, value: str) -> None:
    database = shared(stage, kind)
    before = database.values()
    database.edit_template(gotemplate=with_token(value))
    assert "remove the key from the Secret" in stage.ready(database.instance, "False")["message"]
    assert database.values() == before

    stage.api.merge_patch(database.secret, {"data": {"a-token": None}}).expect(200)
    database.shows(edited="done", password=before["password"])


@pytest.mark.soak
def test_an_ignored_key_does_not_block_the_edit(stage: TemplateStage) -> None:
    database = shared(stage, "v2", ignoreFields=["data.a-token"])
    database.edit_template(gotemplate=with_token("app:{{ $password }}"))
    database.shows(edited="done")
    assert database.values()["a-token"] == THEIRS


@pytest.mark.soak
@pytest.mark.parametrize("remedy", ["rename", "remove"])
@pytest.mark.parametrize("labels", ["", f"{velero.RESTORE_NAME}: rendered"], ids=["plain", "labelled"])
def test_a_key_in_another_namespace_is_neither_copied_nor_replaced(stage: TemplateStage, labels: str, remedy: str) -> None:
    """The instance can write its own annotation and Velero's label, so neither is a consent."""
    stage.manager()
    other = stage.create(ref("v1", "Secret", "db", stage.home) | {"stringData": {"token": THEIRS}})
    metadata = f"{{name: db, namespace: {stage.home}, labels: {{{labels}}}}}"
    first = f"{GOTEMPLATE}---\napiVersion: v1\nkind: Secret\nmetadata: {metadata}\nstringData:\n  user: app\n"
    database = Database(stage, "v2", first).install().keep()

    def value_of(key: str) -> str:
        return b64decode(stage.read(other)["data"].get(key, "")).decode()

    database.edit_template(gotemplate=first + '  token: "{{ $password }}"')
    message = stage.ready(database.instance, "False")["message"]
    assert "data.token" in message
    assert f"{remedy} the key" in message
    assert value_of("token") == THEIRS
    assert THEIRS not in str([stage.read(database.instance), database.content()])

    key = "renamed" if remedy == "rename" else "token"
    if remedy == "rename":
        database.edit_template(gotemplate=first + '  renamed: "{{ $password }}"')
    else:
        stage.api.merge_patch(other, {"data": {"token": None}}).expect(200)
    stage.ready(database.instance)
    password = database.values()["password"]
    assert value_of("token") == (THEIRS if remedy == "rename" else password)
    stage.api.merge_patch(other, {"stringData": {key: "drift"}}).expect(200)
    eventually(lambda: value_of(key) == password)
