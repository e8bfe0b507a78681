"""Finds the kustomization of a folder, and builds it with `kubectl kustomize`."""

import shlex
import subprocess
from pathlib import Path

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.files import decode, parse_one, read_text

NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")

_HEADER = {"apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization"}
_WITHOUT_EFFECT = ("metadata", "sortOptions")
"""These fields change no object, and the commands choose their own order."""


def kustomizations_in(folder: Path) -> list[Path]:
    """The kustomization files of a folder. kustomize requires exactly one."""
    return [folder / name for name in NAMES if (folder / name).is_file()]


def listed_files(folder: Path) -> list[Path] | None:
    """The files of a kustomization that only lists files of its folder, and therefore needs no kubectl. Otherwise None."""
    file, *others = kustomizations_in(folder)
    fields = parse_one(str(file), read_text(str(file)))
    if others or not isinstance(fields, dict):
        return None
    names = fields.get("resources")
    stated = {name: value for name, value in fields.items() if name not in _WITHOUT_EFFECT}
    if _HEADER | stated != _HEADER | {"resources": names} or not isinstance(names, list):
        return None
    files = [folder / str(name) for name in names]
    if not all(each.is_file() and each.resolve().is_relative_to(folder.resolve()) for each in files):
        return None
    has_local_objects = any("config.kubernetes.io/local-config" in read_text(str(each)) for each in files)  # kustomize drops them
    return None if has_local_objects else files


def build(folder: Path) -> str:
    """The output of `kubectl kustomize`. Raises Invalid."""
    command = ["kubectl", "kustomize", str(folder.absolute())]
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False)  # noqa: S603 - no shell
    except OSError as error:
        remedy = "install kubectl, or pipe the output of `kustomize build` to the command, with - as the path"
        raise Invalid(
            Reason.INVALID, f"{folder}: has a kustomization, but kubectl cannot run ({error.strerror}): {remedy}"
        ) from None
    if done.returncode:  # kustomize's message can quote the literals of a Secret
        raise Invalid(Reason.INVALID, f"{folder}: the kustomization cannot be built: run `{shlex.join(command)}` to see why")
    return decode(str(folder), done.stdout)
