"""All commands accept kubectl's forms of the flags that they have."""

import click
import pytest
from click.testing import CliRunner

from manager.cli.commands import main
from manager.cli.kubectl_syntax import in_click_syntax
from manager.cli.reference import contexts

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
    if "--timeout" in options:
        assert {parsed(path, f"--timeout={text}")["timeout"] for text in ("90", "90.0", "90s", "1m30s", "1.5m")} == {90}
    if "--dry-run" in options:
        values = [parsed(path, f"--dry-run{text}")["dry_run"] for text in ("", "=server", "=client", "=none")]
        assert list(map(bool, values)) == [True, True, True, False]
    if "-f" in options:
        assert {"--filename", "-k", "--kustomize", "-R", "--recursive"} <= options.keys()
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
    result = CliRunner().invoke(main, [*command.split(), "-R", "-f=-"], input="# nothing\n")
    assert (result.exit_code, "contains no Kubernetes objects" in result.stderr) == (1, True)


def test_a_helm_hook_gets_a_warning():
    hook = "{apiVersion: v1, kind: Pod, metadata: {name: check, namespace: a, annotations: {helm.sh/hook: test}}}"
    assert "Pod a/check is a Helm hook (test)" in CliRunner().invoke(main, ["plan", "-f=-"], input=hook).stderr
