"""No error, log line or repr shows a value of a kubeconfig that could be a credential."""

import copy
import json
from collections.abc import Iterator
from typing import Any

import pytest

from copyhold.apis.problems import Invalid, Problem
from copyhold.manager.kube.config import load
from tests.manager.kube.auth.setting import ALICE, CANARY, Setting, encoded, shown

BROKEN = [CANARY, f"{CANARY}\n\0é", [CANARY], {"a": {"b": CANARY}}, 1, None, "\ud800" + CANARY, f"https://u:{CANARY}@[x"]
NAMES = {"current-context", "name", "cluster", "user", "command", "installHint", "namespace", "tls-server-name"}
"""A string in these fields is not a secret, and a message may show it."""


def places(tree: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    """The path of every value in a tree."""
    for key, value in tree.items() if isinstance(tree, dict) else enumerate(tree) if isinstance(tree, list) else ():
        yield (*path, key)
        yield from places(value, (*path, key))


def replaced(tree: Any, path: tuple[Any, ...], value: Any) -> Any:
    """A copy of the tree with another value at a path."""
    parent = changed = copy.deepcopy(tree)
    for key in path[:-1]:
        parent = parent[key]
    parent[path[-1]] = value
    return changed


def documents(setting: Setting) -> dict[str, dict[str, Any]]:
    """Kubeconfigs that together have every field. The OIDC issuer is a closed port on loopback."""
    cluster = {
        "server": f"https://u:{CANARY}@127.0.0.1:1",
        "proxy-url": f"socks5://u:{CANARY}@127.0.0.1:1",
        "tls-server-name": "k",
        "insecure-skip-tls-verify": False,
    }
    static = {"token": CANARY, "tokenFile": "", "as": "a", "as-uid": "1", "as-groups": ["g"], "as-user-extra": {"k": [CANARY]}}
    pair = {"client-certificate-data": encoded(ALICE.certificate), "client-key-data": encoded(ALICE.key)}
    files = {"client-certificate": setting.file("crt", ALICE.certificate), "client-key": setting.file("key", ALICE.key)}
    provider = dict.fromkeys(("client-id", "client-secret", "id-token", "refresh-token"), CANARY) | {
        "idp-issuer-url": f"https://u:{CANARY}@127.0.0.1:1",
        "idp-certificate-authority": "crt",
        "idp-certificate-authority-data": "",
    }
    more = {"args": [CANARY], "env": [{"name": "A", "value": CANARY}], "provideClusterInfo": True, "installHint": "x"}
    return {
        "token": setting.document(static | pair, cluster),
        "files": setting.document(files | {"username": "u", "password": CANARY}, {"certificate-authority": "crt"}),
        "oidc": setting.document({"auth-provider": {"name": "oidc", "config": provider}}),
        "exec": setting.document(setting.plugin({"token": CANARY}, **more)),
    }


@pytest.mark.e2e(but="token")
@pytest.mark.parametrize("name", ["token", "oidc", *(pytest.param(name, marks=pytest.mark.soak) for name in ("files", "exec"))])
async def test_no_broken_field_is_quoted(
    setting: Setting, name: str, capfd: pytest.CaptureFixture[str], caplog: pytest.LogCaptureFixture
) -> None:
    """Each field in turn gets each broken value. The result is an endpoint, or a Problem that names the file."""
    document, failures = documents(setting)[name], 0
    for place in places(document):
        for value in BROKEN:
            if isinstance(value, str) and place[-1] in NAMES:
                continue
            path = setting.file("config", json.dumps(replaced(document, place, value)))
            try:
                endpoint = await load(path, allow_as=True)
            except Problem as problem:
                text, failures = shown(problem), failures + 1
                assert path in text, (place, value)
            else:
                # A single word is a valid host name for a proxy, and the repr shows hosts and impersonated names.
                public = value in (CANARY, [CANARY], BROKEN[-1]) and {"proxy-url", "as", "as-uid", "as-groups"} & set(place)
                text = "" if public else repr(endpoint)
            assert CANARY not in text, (place, value)
    assert failures > 100
    assert CANARY not in str(capfd.readouterr()) + caplog.text


@pytest.mark.parametrize(
    "line",
    ["token: {0}: x", 'token: "{0}', "token: *{0}", "token: !{0} x", "token: !!int {0}", "token: !!bool {0}", "\t{0}", "{0}\0"],
)
async def test_a_syntax_error_is_not_quoted(setting: Setting, line: str) -> None:
    """PyYAML's own messages contain the line or the token."""
    with pytest.raises(Invalid, match="is not valid YAML") as caught:
        await load(setting.file("config", f"users:\n- user:\n    {line.format(CANARY)}\n"))
    assert CANARY not in shown(caught.value)


@pytest.mark.parametrize("content", [f"users:\n- token: {CANARY}", json.dumps({"token": CANARY}), CANARY * 50])
async def test_a_kubeconfig_in_place_of_its_path_is_not_quoted(content: str) -> None:
    """The last value looks like base64."""
    with pytest.raises(Invalid, match="instead of a path") as caught:
        await load(content)
    assert CANARY not in shown(caught.value)


@pytest.mark.parametrize(
    ("status", "script", "fields", "words"),
    [
        ({}, f"echo {CANARY}; exit 3", {}, "exit code 3"),
        ({}, f"echo {CANARY}; exit 0", {}, "valid ExecCredential"),
        ({"token": CANARY}, "echo Welcome", {}, "valid ExecCredential"),
        ({"token": [CANARY]}, "", {}, "valid ExecCredential"),
        ({"token": f"{CANARY}\nx"}, "", {}, "line break"),
        ({"token": CANARY, "expirationTimestamp": CANARY}, "", {}, "RFC 3339"),
        ({"clientKeyData": CANARY}, "", {}, "only one of"),
        ({"clientKeyData": CANARY, "clientCertificateData": CANARY}, "", {}, "no PEM client certificate"),
        ({}, "", {"command": f"no-such-plugin --token={CANARY}"}, "not found in PATH"),
        ({}, "", {"command": f"./missing --token={CANARY}"}, "No such file"),
    ],
)
async def test_error_of_a_failed_plugin_shows_no_output_arguments_or_variables(
    setting: Setting, status: dict[str, Any], script: str, fields: dict[str, Any], words: str
) -> None:
    user = setting.plugin(status, script, args=[CANARY], env=[{"name": "A", "value": CANARY}], **fields)
    with pytest.raises(Problem, match=f"user 'u': .*{words}") as caught:
        await load(setting.config(user))
    assert CANARY not in shown(caught.value)
