"""The `oidc` auth provider: returns the ID token of a kubeconfig user, refreshes it, and saves the new tokens in the file."""

import asyncio
import base64
import fcntl
import json
import time
from typing import Any, BinaryIO, cast

from copyhold.manager.common.yaml_writer import to_yaml
from copyhold.manager.kube.auth import files, issuer
from copyhold.manager.kube.auth.entry import Entry

MARGIN = 10.0
"""Seconds before its expiry at which an ID token is refreshed."""


async def credentials(user: Entry, name: str) -> dict[str, Any]:
    """The `authorization` and `expires` of the user with this name. Raises Invalid, Unavailable."""
    provider = user.child("auth-provider")
    if provider.text("name") != "oidc":
        remedy = "use an exec plugin instead, such as gke-gcloud-auth-plugin for GKE or kubelogin for AKS"
        raise provider.invalid("name", f"is not `oidc`, which is the only auth provider that kubectl still supports; {remedy}")
    settings = provider.child("config")
    token = _valid_token(settings) or await _refresh(settings, name)
    return {"authorization": f"Bearer {token}", "expires": _expiry(token)}


def _valid_token(settings: Entry) -> str:
    token = settings.text("id-token").strip()
    return token if (_expiry(token) or 0) > time.time() + MARGIN else ""


def _expiry(token: str) -> float | None:
    """The `exp` claim of a JWT. The API server verifies the signature."""
    try:
        _, claims, _ = token.split(".")
        return float(json.loads(base64.urlsafe_b64decode(claims + "=="))["exp"])
    except ValueError, TypeError, KeyError, OverflowError:  # it is not a JWT, so it has no known expiry
        return None


async def _refresh(settings: Entry, name: str) -> str:
    """Many issuers accept a refresh token only once. So the file is opened for writing and locked before the token is used."""
    if not settings.text("refresh-token"):
        raise settings.invalid("id-token", "is missing, invalid or expired, and there is no `refresh-token`; log in again")
    try:
        with settings.file.open("r+b") as file:
            await _lock(file)
            _, settings = _reread(settings, name)
            if token := _valid_token(settings):
                return token  # another thread or process refreshed it in the meantime
            tokens = await issuer.refresh(settings)
            _save(file, settings, name, tokens)
    except OSError as error:
        why = f"the refreshed tokens cannot be saved ({error.strerror}); make the kubeconfig writable"
        raise settings.invalid("id-token", f"has expired, and {why}") from None
    if "id-token" not in tokens:
        raise settings.invalid("id-token", "has expired, and the issuer sent no new one; log in again with the scope `openid`")
    return tokens["id-token"]


async def _lock(file: BinaryIO) -> None:
    """Wait for the lock, which is released when the file is closed.

    The wait is limited, because the requests of the lock's holder time out.
    """
    while True:
        try:
            return fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            await asyncio.sleep(0.05)
        except OSError:  # this file system has no locks, which must not prevent a login
            return None


def _reread(settings: Entry, name: str) -> tuple[Entry, Entry]:
    """The current content of the file, and the provider's settings in it."""
    document = files.parse(settings.file, settings.file.read_bytes())
    user = files.find(document, "user", name)
    if user is None:
        raise settings.invalid("id-token", "cannot be refreshed, because the user was removed from the file; log in again")
    return document, user.child("auth-provider").child("config")


def _save(file: BinaryIO, settings: Entry, name: str, tokens: dict[str, str]) -> None:
    """Write in place, as kubectl does, so that links, the owner and the mode stay. Edits made during the refresh are kept."""
    document, current = _reread(settings, name)
    cast(dict[str, Any], current.values).update(tokens)
    file.write(to_yaml(document.values).encode())
    file.truncate()
