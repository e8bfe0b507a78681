"""Verifies the audit trail of a permit, and the transition that a user has requested, before the controller acts on them."""

from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Stale
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.validation.template import TemplateOf, present_spec
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.policy.permits.lifecycle import annotation
from copyhold.policy.permits.status.trail import head
from copyhold.policy.permits.status.transition import StatusChange


async def verification_errors(permits: Permits, permit: Manifest) -> str:
    """Return the verification errors of a permit as text, or "" if it is valid. Raises the errors of reading the keys."""
    await permits.keyring.learn(verify.key_ids(permit))
    known = permits.heads.get(permit["metadata"]["uid"], "")
    return "; ".join(str(finding) for finding in verify.check(permit, permits.keyring.public, known=known)[:3])


async def verify_current(run: PermitRun) -> str:
    """Return the verification errors, or "" if there are none. Raises Stale if the cached permit is outdated."""
    errors = await verification_errors(run.permits, run.permit)
    if not errors:
        run.permits.heads[run.state.parent.uid] = head(run.status)
        return ""

    live = await run.read_permit(run.state.parent.name)
    if live is None or live["metadata"]["resourceVersion"] != run.state.parent.resource_version:
        raise Stale(f"{run.state.parent} changed while it was reconciled")
    return errors


def lacks_only_keys(run: PermitRun) -> bool:
    """Whether the permit fails verification only because a key that signed it is unknown."""
    known = run.permits.heads.get(run.state.parent.uid, "")
    return verify.lacks_only_keys(run.permit, run.permits.keyring.public, known=known)


async def requested_change(
    keyring: Keyring, permit: Parent, now: datetime, template_of: TemplateOf | None = None
) -> StatusChange | None:
    """The transition that a user has requested with the annotation, if its signature is valid. An approval reads the template."""
    request = annotation.pending(permit.object)
    if request is None:
        return None
    await keyring.learn([str(request.get("key"))])

    present = None
    if template_of and annotation.asks_for(request, Phase.APPROVED):
        present = await present_spec(template_of, permit.object)
    return annotation.perform(permit.object | {"status": without_inventory(permit.status)}, request, keyring.verify, now, present)
