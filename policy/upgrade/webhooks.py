"""Names the webhook configuration that stood in for the admission policies on Kubernetes 1.29."""


def retired_configuration(name: str) -> str:
    """Releases up to 0.7.0 registered it beside the configuration `name`. It fails closed, and no replica serves it."""
    return f"{name}-policies"
