"""`python -m copyhold` runs the `copyhold` command."""

from manager.cli.commands import main

if __name__ == "__main__":
    main(prog_name="copyhold")
