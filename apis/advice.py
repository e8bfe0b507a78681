"""Keeps the remedy of a message apart from its cause, so that no reader has to parse the text."""


class Advice(str):
    """A message that ends with its `remedy`. Any operation on it gives a plain string."""

    remedy = ""


def advised(cause: str, remedy: str, joint: str = ": ") -> str:
    """The message for a cause and its remedy."""
    return with_remedy(f"{cause}{joint}{remedy}", remedy)


def with_remedy(text: str, remedy: str) -> str:
    """The message whose `text` already ends with this remedy."""
    message = Advice(text)
    message.remedy = remedy
    return message


def remedy_of(message: str) -> str:
    """The remedy that `advised` has put into a message, or ""."""
    return message.remedy if isinstance(message, Advice) else ""


def prefixed(prefix: str, message: str) -> str:
    """The message with the start of its cause. It keeps its remedy."""
    return with_remedy(prefix + message, remedy_of(message))


def plain_text(message: str) -> str:
    """The message as a built-in string, which every serializer accepts."""
    return str.__str__(message) if isinstance(message, Advice) else message
