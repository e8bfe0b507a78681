"""Writes the kubeconfig of the embedded cluster with mode 0600. It never overwrites a file that Copyhold did not write."""

import base64
import os
from pathlib import Path

import yaml

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common.yaml_writer import to_yaml

NAME = "copyhold"
"""The name of the cluster, user and context. It identifies the files that Copyhold wrote."""


def default() -> Path:
    """Return the default path: in XDG_RUNTIME_DIR, which is cleared on reboot, or else in the user's state directory."""
    runtime = os.environ.get("XDG_RUNTIME_DIR")
    state = os.environ.get("XDG_STATE_HOME") or str(Path.home() / ".local" / "state")
    return Path(runtime or state) / NAME / "kubeconfig"


def document(url: str, ca: str, token: str, namespace: str = "") -> Manifest:
    """Build a kubeconfig for the server at `url`. `ca` is its CA certificate (PEM), and `namespace` is the default namespace."""
    home = {"namespace": namespace} if namespace else {}
    authority = base64.b64encode(ca.encode()).decode()
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": NAME, "cluster": {"server": url, "certificate-authority-data": authority}}],
        "users": [{"name": NAME, "user": {"token": token}}],
        "contexts": [{"name": NAME, "context": {"cluster": NAME, "user": NAME} | home}],
        "current-context": NAME,
    }


def write(path: Path, config: Manifest) -> None:
    """Write the file atomically, with mode 0600. Raises Invalid if that fails or would overwrite an unrelated file."""
    check(path)
    partial = path.with_name(f".{path.name}.{os.getpid()}")
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with os.fdopen(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
            file.write(to_yaml(config))
        partial.replace(path)
    except OSError as error:
        raise _invalid(f"{path}: cannot be written ({error.strerror}): name another place with --kubeconfig FILE") from error


def check(path: Path) -> None:
    """Raise Invalid if the path exists and is not the kubeconfig of an embedded cluster."""
    if path.exists() and not _is_embedded_kubeconfig(path):
        why = "is not the kubeconfig of an embedded cluster, and would be overwritten"
        raise _invalid(f"{path}: {why}: name another place with --kubeconfig FILE")


def remove(path: Path, config: Manifest) -> None:
    """Remove the file if it still contains `config`. Another embedded cluster may have overwritten it."""
    if _read(path) == config:
        path.unlink(missing_ok=True)


def _is_embedded_kubeconfig(path: Path) -> bool:
    config = _read(path)
    parts = [config.get(part) for part in ("clusters", "users", "contexts")] if isinstance(config, dict) else []
    return bool(parts) and all(
        isinstance(part, list) and [isinstance(one, dict) and one.get("name") for one in part] == [NAME] for part in parts
    )


def _read(path: Path) -> object:
    try:
        return yaml.safe_load(path.read_text())
    except OSError, UnicodeDecodeError, yaml.YAMLError:
        return None  # missing, or not written by Copyhold


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID, message)
