"""Why a chart could not be pulled. Texts are our own: they never hold an answer's body, nor a credential."""


class Failure(Exception):
    """No archive came of it."""


class Unreachable(Failure):
    """The repository, or what it should have: another try may succeed."""


class Unfit(Failure):
    """What was asked for, or what came, is wrong: another try gives the same."""
