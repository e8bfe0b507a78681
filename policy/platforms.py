"""The presets of `--platform`, and how a platform is recognised. Other modules use the settings, and never the name."""

from collections.abc import Collection, Iterable, Mapping
from fnmatch import fnmatchcase

from pydantic import ConfigDict

from copyhold.apis.meta import Model


class Preset(Model):
    """The settings that differ between platforms."""

    model_config = ConfigDict(extra="ignore")  # a newer controller may publish more

    reserved_namespaces: tuple[str, ...] = ()
    """Patterns for the namespaces that a group serves only if it names them."""
    controller_namespaces: tuple[str, ...] = ()
    """The ServiceAccounts of these namespaces may add fields to a protected Namespace or ServiceAccount."""
    iam_sessions: bool = False
    """Whether the sessions of one IAM role are different users, although they have one UID."""
    trusted_roles: tuple[str, ...] = ()
    """Patterns for the names of the IAM roles in which a caller cannot choose the session name."""
    detected: bool = False
    """Whether `--platform` is not set, so that the cluster's API decides the reserved namespaces."""


NO_PRESET = Preset()
UNSET = Preset(detected=True)
"""The default, until the cluster's API is asked."""

PRESETS: Mapping[str, Preset] = {
    "eks": Preset(
        reserved_namespaces=("amazon-cloudwatch", "amazon-guardduty", "amazon-network-flow-monitor"),
        iam_sessions=True,
        trusted_roles=("AWSReservedSSO_*",),
    ),
    "gke": Preset(
        reserved_namespaces=(
            "gke-managed-*",
            "gke-connect",
            "gke-gmp-system",
            "gke-mcs",
            "gke-system",
            "gmp-public",
            "gmp-system",
        )
    ),
    "aks": Preset(
        reserved_namespaces=(
            "aks-command",
            "aks-istio-*",
            "app-routing-system",
            "calico-system",
            "gatekeeper-system",
            "tigera-operator",
        )
    ),
    "openshift": Preset(reserved_namespaces=("openshift", "openshift-*"), controller_namespaces=("openshift-infra",)),
    "none": NO_PRESET,
}


def detected_preset(platform: str | None) -> Preset:
    """The settings for a recognised platform. The other settings of its preset widen access, so a user must choose them."""
    return Preset(reserved_namespaces=PRESETS[platform or "none"].reserved_namespaces, detected=True)


def matches_any(name: str, patterns: Iterable[str]) -> bool:
    """Whether a name matches one of the patterns of a setting."""
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def how_to_set(platform: str) -> str:
    """The remedy that names a preset."""
    return f"set the chart value platform: {platform} (flag --platform {platform})"


SET_IAM_SESSIONS = how_to_set("eks")


def recognise(version: str, groups: Collection[str], system_labels: Mapping[str, str]) -> str | None:
    """The platform with this `gitVersion`, these API groups and these labels of kube-system. A tenant can forge none of them."""
    signs = {
        "openshift": "security.openshift.io" in groups,
        "eks": "-eks-" in version,
        "gke": "-gke." in version,
        "aks": system_labels.get("kubernetes.azure.com/managedby") == "aks",
    }
    return next((platform for platform, found in signs.items() if found), None)
