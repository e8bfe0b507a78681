"""Opens a connection to an endpoint."""

import asyncio
import ssl

from apis.problems import Unavailable
from manager.transport.endpoint import Endpoint


async def dial(endpoint: Endpoint, protocol: asyncio.Protocol, label: str, deadline: float) -> None:
    """Connect `protocol` before `deadline`, a time of the running loop. Raises Unavailable, with `label` as the request."""
    loop, address = asyncio.get_running_loop(), endpoint.authority
    name = (endpoint.server_name or endpoint.host) if endpoint.tls is not None else None
    try:
        async with asyncio.timeout_at(deadline):
            await loop.create_connection(lambda: protocol, endpoint.host, endpoint.port, ssl=endpoint.tls, server_hostname=name)
    except ssl.SSLCertVerificationError as error:
        why = f"{error.verify_message}; check the certificate authority"
        raise Unavailable(f"{label}: the certificate of {address} is not trusted: {why}") from error
    except TimeoutError as error:
        raise Unavailable(f"{label}: {address} does not accept a connection in time") from error
    except OSError as error:
        raise Unavailable(f"{label}: no connection to {address}: {error.strerror or type(error).__name__}") from error
