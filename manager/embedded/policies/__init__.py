"""Evaluates ValidatingAdmissionPolicies for every write that one of their bindings matches.

Source: https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/ and the behaviour of the real server.
"""

from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.embedded.policies.policies import Policies

__all__ = ["AdmissionRequest", "Policies"]
