"""The errors of a chart pull. Their messages never contain a response body or a credential."""


class PullError(Exception):
    """A pull failed."""


class Unreachable(PullError):
    """The repository is unreachable or lacks the chart. A retry may succeed."""


class InvalidChart(PullError):
    """The request or the received chart is invalid. A retry would fail in the same way."""
