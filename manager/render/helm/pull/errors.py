"""The errors of a chart pull. Their messages never contain a response body or a credential."""


class PullError(Exception):
    """No archive came of it."""


class Unreachable(PullError):
    """The repository, or what it should have: another try may succeed."""


class InvalidChart(PullError):
    """What was asked for, or what came, is wrong: another try gives the same."""
