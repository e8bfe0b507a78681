"""`python -m manager.cli` runs the `copyhold` command."""

from manager.cli.collector import tune_collector
from manager.cli.commands import main

if __name__ == "__main__":
    tune_collector()
    main()
