"""Builds the allow and deny responses of an AdmissionReview."""

from collections.abc import Mapping
from http import HTTPStatus

from copyhold.apis.meta import Manifest

ALLOWED: Manifest = {"allowed": True}


def deny(message: str, code: HTTPStatus = HTTPStatus.FORBIDDEN) -> Manifest:
    """A response that denies the request with this message."""
    status: Mapping[str, object] = {"code": code.value, "reason": code.phrase.replace(" ", ""), "message": message}
    return {"allowed": False, "status": status}
