"""Evaluates ValidatingAdmissionPolicies for every write that one of their bindings matches.

Source: https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/ and the behaviour of the real server.
"""

from manager.embedded.policies.policies import Policies
from manager.embedded.policies.request import AdmissionRequest

__all__ = ["AdmissionRequest", "Policies"]
