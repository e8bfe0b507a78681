"""Calls mutating and validating admission webhooks, while each write remains one synchronous step.

Code that needs a webhook's response raises `Unanswered` before the store is changed. `asking.answered` then calls the webhook
and handles the request again with the response. A response is valid only for the exact object that was sent.

Mutating webhooks are called in sequence, because each sees the result of the previous one. They are called for creates and
updates, but not for deletes or `scale`. Validating webhooks are called in parallel.
Source: https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
"""

from copyhold.manager.embedded.webhooks.asking import answered, ask
from copyhold.manager.embedded.webhooks.webhooks import Unanswered, Webhooks

__all__ = ["Unanswered", "Webhooks", "answered", "ask"]
