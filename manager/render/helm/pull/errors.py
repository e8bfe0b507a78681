"""Why a chart could not be pulled. Texts are our own: they never hold an answer's body, nor a credential."""


class PullError(Exception):
    """No archive came of it."""


class Unreachable(PullError):
    """The repository, or what it should have: another try may succeed."""


class InvalidChart(PullError):
    """What was asked for, or what came, is wrong: another try gives the same."""
