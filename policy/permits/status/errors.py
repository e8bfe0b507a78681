"""The error with which the admission webhook denies a client's request."""


class Refused(Exception):
    """A denied request.

    `code` is the HTTP status: 400 (malformed), 403 (forbidden for this user), 409 (not possible now, or the permit has changed)
    or 422 (invalid). The message names the field and a remedy, and never includes the content of an object.
    """

    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
