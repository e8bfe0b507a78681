"""The reasons in the records and conditions of earlier releases."""

from copyhold.apis.reasons import Reason

_STORED = {reason.value: reason for reason in Reason} | {"UnsafeValue": Reason.INVALID}
"""Up to 0.7.0, `status.processedItems` had ConfirmationPending and RecreateBlocked in place of `check`. They are still values
of `Reason`, so such a record keeps its wait and its digest."""


def stored_reason(word: str) -> Reason | None:
    """Today's reason for a stored one, or None if Copyhold has never written it."""
    return _STORED.get(word)
