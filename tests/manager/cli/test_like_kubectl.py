"""All commands accept kubectl's forms of the flags that they have."""

import json
import socket

import click
import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.cli.reference import contexts
from copyhold.manager.cli.shared.kubectl_syntax import command_first, in_click_syntax

COMMANDS = {each.command_path: each.command for each in contexts() if not isinstance(each.command, click.Group)}
WITHOUT_IMPERSONATION = {"copyhold copy", "copyhold run", "copyhold test"}
"""In `copy`, --as names the copies. The others run a controller."""


def options_of(path):
    return {name: param for param in COMMANDS[path].params if isinstance(param, click.Option) for name in param.opts}


def parsed(path, *words):
    """The values that the command gets, without its arguments."""
    command, rest = main, [*path.split()[1:], *words]
    while isinstance(command, click.Group):
        _, command, rest = command.resolve_command(click.Context(command), rest)
    return command.make_context(path, rest, resilient_parsing=True).params


@pytest.mark.parametrize("path", COMMANDS)
def test_each_flag_has_the_forms_of_kubectl(path):
    options = options_of(path)
    for name, option in options.items():
        if option.is_flag:
            assert parsed(path, f"{name}=true") == parsed(path, name)
        elif not name.startswith("--"):
            value = option.type.choices[-1] if isinstance(option.type, click.Choice) else "a=b"
            assert parsed(path, f"{name}={value}") == parsed(path, name + value) == parsed(path, name, value) != parsed(path)
    if "-n" in options:
        assert options["-n"] is options["--namespace"]
    if "--timeout" in options:
        assert {parsed(path, f"--timeout={text}")["timeout"] for text in ("90", "90.0", "90s", "1m30s", "1.5m")} == {90}
    if "--dry-run" in options:
        values = [parsed(path, f"--dry-run{text}")["dry_run"] for text in ("", "=server", "=client", "=none")]
        assert list(map(bool, values)) == [True, True, True, False]
    if "-f" in options:
        assert {"--filename", "-k", "--kustomize"} <= options.keys()
    if "--context" in options and path not in WITHOUT_IMPERSONATION:
        assert {"--kubeconfig", "--as", "--as-group"} <= options.keys(), "use `cluster_options`"


@pytest.mark.parametrize(
    ("path", "given", "meant"),
    [
        ("status", "-wn=shop", "-w -n shop"),
        ("status", "-A=false gtr/a", "gtr/a"),
        ("status", "-- -n=shop", "-- -n=shop"),
        ("status", "-x=1 --other=2 -h -n", "-x=1 --other=2 -h -n"),
        ("permit deny", "-m -n=shop", "-m -n=shop"),
        ("permit deny", "--message=-n=shop", "--message -n=shop"),
        ("apply", "--yes -f=- --yes=false", "-f -"),
        ("plan", "--validate=false", "--no-validate"),
    ],
)
def test_only_flags_are_translated(path, given, meant):
    assert in_click_syntax(COMMANDS[f"copyhold {path}"], given.split()) == meant.split()


@pytest.mark.parametrize(
    ("line", "code", "says"),
    [
        ("apply --dry-run=sever", 2, "use server, client or none"),
        ("apply --timeout=soon", 2, "must be a Go duration"),
        ("permit report -n=", 2, "-n= has no value"),
        ("status -A tr/a", 2, "remove -A"),
        ("status --as-group=a", 2, "add --as"),
        ("console --as=a --oidc-issuer=a --oidc-client-id=a --external-url=https://console.invalid", 2, "remove --as"),
        ("plan --validate=maybe", 1, "use true or false"),
        ("plan --as-group=a", 1, "add --as"),
        ("plan -f=a --as=b", 1, "add --context"),
        ("plan -k=absent", 1, "is not a folder with a kustomization.yaml"),
    ],
)
def test_a_flag_that_is_not_understood_is_an_error(line, code, says):
    result = CliRunner().invoke(main, line.split())
    assert (result.exit_code, says in result.stderr) == (code, True), result.output


@pytest.mark.parametrize("command", ["plan", "render", "rbac", "apply", "delete", "import capsule", "explain cm/a"])
def test_an_empty_input_is_an_error(command):
    result = CliRunner().invoke(main, [*command.split(), "-f=-"], input="# nothing\n")
    assert (result.exit_code, "contains no Kubernetes objects" in result.stderr) == (1, True)


def test_a_helm_hook_gets_a_warning():
    hook = "{apiVersion: v1, kind: Pod, metadata: {name: check, namespace: a, annotations: {helm.sh/hook: test}}}"
    assert "Pod a/check is a Helm hook (test)" in CliRunner().invoke(main, ["plan", "-f=-"], input=hook).stderr


def final_words(line):
    """The arguments that the last command of a line gets."""
    command, rest = main, line.split()
    while isinstance(command, click.Group):
        _, command, rest = command.resolve_command(click.Context(command), command_first(command, rest))
    return " ".join(rest)


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("delete gtr a b --yes", "gtr/a gtr/b --yes"),
        ("delete gtr/a gtr/b", "gtr/a gtr/b"),
        ("copy secret -n shop tls --to a", "-n shop secret/tls --to a"),
        ("copy secret --from-selector a=b", "secret --from-selector a=b"),
        ("explain cm a .data.key", "cm/a .data.key"),
        ("explain cm/a .data.key", "cm/a .data.key"),
        ("rollout status gtr a", "gtr/a"),
        ("rollout status a", "a"),
        ("release cm a", "cm a"),
        ("-n shop --context=prod confirm tr a", "-n shop --context prod tr/a"),
        ("-nshop permit --as alice list", "-n shop --as alice"),
        ("--namespace shop plan", "-n shop"),
    ],
)
def test_a_line_may_have_the_order_and_the_names_of_kubectl(line, words):
    assert final_words(line) == words


def test_as_before_copy_does_not_name_the_copies():
    result = CliRunner().invoke(main, ["--as", "alice", "copy", "secret/a", "--to-all"])
    assert (result.exit_code, "`copy` cannot impersonate a user" in result.output) == (1, True)


@pytest.mark.parametrize("path", sorted(COMMANDS.keys() - {"copyhold run", "copyhold test"}))
def test_each_client_of_a_cluster_has_a_request_timeout(path):
    assert ("--context" in options_of(path)) == ("--request-timeout" in options_of(path))


def test_the_request_timeout_ends_a_request_without_an_answer(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        cluster = {"name": "a", "cluster": {"server": f"http://127.0.0.1:{silent.getsockname()[1]}"}}
        config = {"clusters": [cluster], "contexts": [{"name": "a", "context": {"cluster": "a"}}], "current-context": "a"}
        (tmp_path / "config").write_text(json.dumps(config))
        result = CliRunner().invoke(main, ["--request-timeout=50ms", "--kubeconfig", str(tmp_path / "config"), "status"])
    assert (result.exit_code, "no answer in time" in result.output) == (1, True), result.output
