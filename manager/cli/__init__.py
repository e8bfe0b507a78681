"""The `copyhold` commands, each in a folder or file of its name.

In a folder, `command.py` has the arguments and the help text, `steps.py` does the work, and `rules/` has the decisions.

`--help` and shell completion import every `command.py`, and `shared`. These modules therefore import the API models, asyncio,
rich and YAML only inside functions.
"""
