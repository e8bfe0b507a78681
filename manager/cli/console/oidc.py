"""The authorization code flow of OpenID Connect, with PKCE. No error quotes a token or another credential.

The client secret alone obtains no user's token: the code is sent to the console's address, and PKCE binds it to one sign-in.
"""

import asyncio
import hashlib
import re
from base64 import urlsafe_b64encode
from collections.abc import Callable, Mapping
from dataclasses import field
from pathlib import Path
from typing import Any, NamedTuple, cast
from urllib.parse import quote_plus, urlencode

from joserfc import jwt
from joserfc.errors import ClaimError, JoseError
from joserfc.jwk import KeySet, KeySetSerialization
from joserfc.jws import JWSRegistry
from yarl import URL

from copyhold.apis.problems import Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.decoding import decode_text
from copyhold.manager.kube.auth.issuer import ERRORS, FORM, Issuer, json_of
from copyhold.manager.transport.endpoint import Response
from copyhold.manager.transport.proxy import basic
from copyhold.manager.transport.tls import client_context
from copyhold.policy.sign_in import account_prompt, error_description

CONFIGURATION_SECONDS = 60.0
"""How long the provider's configuration is cached. Its keys are read for each sign-in, so a key rotation works at once."""

LEEWAY_SECONDS = 120
"""How far the provider's clock may be ahead. An expired token is never accepted."""

ENDPOINTS = ("authorization_endpoint", "token_endpoint", "jwks_uri")
_ALGORITHMS = [family + size for family in ("RS", "PS", "ES") for size in ("256", "384", "512")]  # as in kube-apiserver
_ERRORS = (*ERRORS, "access_denied", "unsupported_response_type", "login_required", "consent_required", "interaction_required")
_CLOCKS = "check the clocks of the provider and the console"
_CLAIM_REMEDIES = dict.fromkeys(("exp", "iat", "nbf"), _CLOCKS) | {
    "iss": "check --oidc-issuer",
    "aud": "check --oidc-client-id",
    "azp": "check --oidc-client-id",
    "nonce": "the token belongs to another sign-in",
}


@value_class
class OidcClient:
    """The console's registration at the provider. `forward` is `id` or `access`: the token that the API server gets."""

    issuer: str
    client_id: str
    secret_file: Path | None = None
    ca_file: Path | None = None
    scopes: tuple[str, ...] = ()
    forward: str = "id"


@value_class
class Token:
    """The token for the API server, and its expiry in seconds since 1970."""

    text: str = field(repr=False)
    expires: float


class Attempt(NamedTuple):
    """The random values of one sign-in."""

    nonce: str
    verifier: str


class Provider:
    """An OIDC provider. The constructor raises Invalid for a wrong setting, and sends no request."""

    def __init__(self, client: OidcClient, redirect_uri: str, now: Callable[[], float]) -> None:
        self._client, self._redirect_uri, self._now = client, redirect_uri, now
        try:
            tls = client_context(_read(client.ca_file, "--oidc-ca-file") or None)
        except ValueError:
            raise _invalid("--oidc-ca-file contains no PEM certificate; set it to the CA of the provider") from None
        label = "the OIDC provider is not available"
        self._issuer = Issuer(client.issuer, tls, label, lambda why: _invalid(f"--oidc-issuer {why}"), "--oidc-ca-file")
        self._issuer.checked(client.issuer)
        self._secret()
        self._discovered: tuple[float, asyncio.Task[dict[str, Any]]] | None = None

    async def configuration(self) -> dict[str, Any]:
        """The provider's OpenID configuration. Concurrent callers share one request. Raises Invalid, Unavailable."""
        if self._discovered is None or self._discovered[0] < self._now():
            self._discovered = self._now() + CONFIGURATION_SECONDS, asyncio.create_task(self._discover())
        try:
            return await asyncio.shield(self._discovered[1])
        except Problem:
            self._discovered = None
            raise

    async def _discover(self) -> dict[str, Any]:
        found = json_of(response := await self._issuer.discover())
        if response.status != 200 or not all(isinstance(found.get(name), str) for name in ("issuer", *ENDPOINTS)):
            raise _failure(response, f"--oidc-issuer {self._client.issuer} has no OpenID configuration", "check the URL")
        if found["issuer"] != self._client.issuer:
            why = f"--oidc-issuer is {self._client.issuer}, but the provider names itself {found['issuer'][:200]!r}"
            raise _invalid(f"{why}; use that URL, here and in the API server's configuration")
        for name in ENDPOINTS:
            self._issuer.checked(found[name])
        return found

    async def address(self, state: str, attempt: Attempt, *, choose_account: bool = False) -> str:
        """The URL at which the browser signs in. Raises Invalid, Unavailable."""
        challenge = urlsafe_b64encode(hashlib.sha256(attempt.verifier.encode()).digest()).decode().rstrip("=")
        query = {
            "response_type": "code",
            "client_id": self._client.client_id,
            "redirect_uri": self._redirect_uri,
            "scope": " ".join(dict.fromkeys(("openid", *(self._client.scopes or ("email", "profile"))))),
            "state": state,
            "nonce": attempt.nonce,
            "code_challenge": challenge,
            "code_challenge_method": "S256",
        }
        configuration = await self.configuration()
        if choose_account:
            query["prompt"] = account_prompt(configuration)
        return str(URL(configuration["authorization_endpoint"]).update_query(query))

    async def redeem(self, answer: Mapping[str, str], attempt: Attempt) -> Token:
        """Exchange the code in the query of the callback, and verify the ID token. Raises Forbidden, Invalid, Unavailable."""
        if answer.get("iss", self._client.issuer) != self._client.issuer:  # RFC 9207
            raise Forbidden("the response comes from another provider than --oidc-issuer")
        if "error" in answer or not answer.get("code"):
            code = f" ({answer['error']})" if answer.get("error") in _ERRORS else ""
            remedy = "check that the user may use the client, and --oidc-scope"
            raise _described(Forbidden(f"the provider refused the sign-in{code}; {remedy}"), answer, [answer.get("code", "")])
        configuration = await self.configuration()
        tokens = await self._exchange(configuration["token_endpoint"], answer["code"], attempt.verifier)
        claims = self._verify(str(tokens.get("id_token")), await self._keys(configuration["jwks_uri"]), attempt.nonce)
        text, expires = tokens.get(f"{self._client.forward}_token"), claims["exp"]
        if not isinstance(text, str) or not re.fullmatch("[!-~]+", text):
            raise _invalid("the provider sent no valid access token; check --oidc-token and --oidc-scope")
        if self._client.forward == "access" and re.fullmatch("[0-9]{1,9}", str(tokens.get("expires_in"))):
            expires = self._now() + int(tokens["expires_in"])
        if expires <= self._now():
            raise Forbidden(f"the token has expired already; {_CLOCKS}")
        return Token(text, expires)

    async def _exchange(self, endpoint: str, code: str, verifier: str) -> dict[str, Any]:
        """A provider accepts a client's secret either in a header or in the form, and does not report which one it expects."""
        client, secret = self._client.client_id, self._secret()
        form = {"grant_type": "authorization_code", "code": code, "redirect_uri": self._redirect_uri, "code_verifier": verifier}
        ways: list[tuple[dict[str, str], dict[str, str]]] = [({}, {"client_id": client})]
        credentials = [secret, quote_plus(secret), code, verifier]
        if secret:
            login = basic(quote_plus(client).encode(), quote_plus(secret).encode())
            credentials.append(login)
            ways = [({"Authorization": login}, {}), ({}, {"client_id": client, "client_secret": secret})]
        for header, fields in ways:
            response = await self._issuer.send(endpoint, FORM | header, urlencode(form | fields).encode())
            tokens = json_of(response)
            if response.status == 200 and "id_token" in tokens:
                return tokens
            if tokens.get("error") == "invalid_grant":
                refusal = Forbidden("the provider refused the code, which has expired or was used already (invalid_grant)")
                raise _described(refusal, tokens, credentials)
            if response.status not in (400, 401):
                break
        failure = _failure(response, "the provider sent no ID token", "check --oidc-client-id and --oidc-client-secret-file")
        raise _described(failure, tokens, credentials)

    async def _keys(self, address: str) -> KeySet:
        response = await self._issuer.send(address)
        try:
            return KeySet.import_key_set(cast(KeySetSerialization, json_of(response)))
        except JoseError, KeyError, TypeError, ValueError:
            raise _failure(response, "the provider sent no valid signing keys", "check its jwks_uri") from None

    def _verify(self, token: str, keys: KeySet, nonce: str) -> dict[str, Any]:
        expected = jwt.JWTClaimsRegistry(
            now=int(self._now()),
            leeway=LEEWAY_SECONDS,
            iss={"essential": True, "value": self._client.issuer},
            aud={"essential": True, "value": self._client.client_id},
            azp={"value": self._client.client_id},
            nonce={"essential": True, "value": nonce},
            sub={"essential": True},
            exp={"essential": True},
        )
        try:
            claims = jwt.decode(token, keys, registry=JWSRegistry(algorithms=_ALGORITHMS, strict_check_header=False)).claims
            expected.validate(claims)
        except ClaimError as error:
            remedy = _CLAIM_REMEDIES.get(error.claim, "check the client's settings at the provider")
            raise Forbidden(f"the claim `{error.claim}` of the ID token is wrong or missing; {remedy}") from None
        except JoseError, TypeError, ValueError:
            why = "the ID token has no valid signature of the provider's current keys"
            raise Forbidden(f"{why}; the client must use one of {', '.join(_ALGORITHMS)}") from None
        return claims

    def _secret(self) -> str:
        """The file is read each time, so that a rotated secret needs no restart."""
        return _read(self._client.secret_file, "--oidc-client-secret-file")


def _read(path: Path | None, flag: str) -> str:
    """The content of a file, if one is named. The error omits the path, because a user may have passed the secret instead."""
    if path is None:
        return ""
    try:
        text = decode_text(path.read_bytes(), "replace").strip()
    except OSError as error:
        raise _invalid(f"the file of {flag} cannot be read ({error.strerror}); check the path") from None
    if not text:
        raise _invalid(f"the file of {flag} is empty; fill it, or remove the flag")
    return text


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID, message)


def _described(problem: Problem, answer: Mapping[str, object], credentials: list[str]) -> Problem:
    description = error_description(answer, credentials)
    return problem.reworded(f'{problem}; the provider reports: "{description}"') if description else problem


def _failure(response: Response, problem: str, remedy: str) -> Problem:
    if response.status == 429 or response.status >= 500:
        return Unavailable(f"the OIDC provider is not available (status {response.status}); try again later")
    code = json_of(response).get("error")
    return _invalid(f"{problem} (status {response.status}{f', {code}' if code in _ERRORS else ''}); {remedy}")
