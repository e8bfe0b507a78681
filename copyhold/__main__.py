"""Starts the programs `copyhold`, `kubectl-copyhold` and `kubectl-permit`, and `python -m copyhold`."""

# Python has loaded these at its start. Any other import could still come from the current folder.
import os
import site
import sys


def main() -> None:
    """The program `copyhold`."""
    _run("copyhold")


def kubectl_copyhold() -> None:
    """The program `kubectl-copyhold`, which kubectl runs as `kubectl copyhold`."""
    _run("kubectl copyhold")


def _run(name: str) -> None:
    _prepare_imports()
    from copyhold.manager.cli import commands
    from copyhold.manager.cli.collector import tune_collector

    tune_collector()
    commands.main(prog_name=name)


def kubectl_permit() -> None:
    """The program `kubectl-permit`."""
    _prepare_imports()
    from copyhold.manager.cli.collector import tune_collector
    from copyhold.manager.cli.permit.command import kubectl

    tune_collector()
    kubectl()


def _prepare_imports() -> None:
    """Remove the current folder from the path, unless it is part of the installation.

    `python -m` and `PYTHONPATH=.` add that folder. The workers get their path from this process, so they ignore it too.
    """
    installation = [os.path.dirname(os.path.dirname(__file__)), os.path.dirname(os.__file__), *site.getsitepackages()]
    if not any(map(_is_current, installation)):
        sys.path[:] = [entry for entry in sys.path if not _is_current(entry)]


def _is_current(folder: str) -> bool:
    try:
        return os.path.samefile(folder or os.curdir, os.curdir)
    except OSError:  # the path may name folders that do not exist
        return False


if __name__ == "__main__":
    main()
