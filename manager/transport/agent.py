"""The User-Agent of all requests. The API server uses the part before the slash as the default field manager."""

from importlib.metadata import PackageNotFoundError, version

try:
    USER_AGENT = f"copyhold/{version('copyhold')}"
except PackageNotFoundError:  # a checkout that is not installed
    USER_AGENT = "copyhold/unknown"
