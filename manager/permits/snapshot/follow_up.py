"""Lets a follow-up permit continue the snapshot of its predecessor.

A template with fixed names may render different content each time, such as a random password or the name of the permit. The two
permits would then conflict on their shared targets. The follow-up therefore applies the same objects with the same values,
as long as a new request would get them too (`policy.permits.request.continuation`).
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import field

import structlog

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import CONFIG_MAPS
from copyhold.manager.permits.signing import keys, verify
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.snapshot.compare import CHANGES, key_of, with_fields
from copyhold.manager.permits.snapshot.layout import targets_of, with_targets
from copyhold.manager.reconcile.read.live import CreatedBy
from copyhold.policy.permits.activation.fail_safe import GROUP_NAME
from copyhold.policy.permits.activation.succession import extends
from copyhold.policy.permits.request.continuation import is_still_rendered
from copyhold.policy.permits.request.extension import data_keys, is_extended

log = structlog.get_logger("copyhold")


@value_class
class Predecessor:
    """The permit whose snapshot a follow-up continues, and its targets with the values of Secrets."""

    permit: Parent
    clear: Sequence[Manifest] = field(repr=False)

    def preview(self, rows: Sequence[Manifest]) -> tuple[Manifest, ...]:
        """Add the fields that the predecessor changed in adopted objects. The follow-up sets them again if it starts late."""
        before = {key_of(row): row for row in self.permit.status.get("preview") or () if row["verb"] in CHANGES}
        return tuple(with_fields(row, before.get(key_of(row), {})) if row["verb"] in CHANGES else row for row in rows)


async def find_extended(reader: ClusterReader, namespace: str, permit: Parent) -> Parent | None:
    """The permit that a follow-up extends, if it passes verification. A later permit with the same name does not count.

    `namespace` is the controller's namespace. Raises the errors of the API server.
    """
    name = permit.status["request"].get("extends")
    found = await reader.get(await reader.resource(KIND.api_version, KIND.kind), permit.namespace, name) if name else None
    if found is None or not is_extended(permit.object, found):
        return None
    published = await reader.get(CONFIG_MAPS, namespace, keys.NAME)
    try:
        if not (findings := verify.check(found, keys.public_keys(published or {}))):
            return Parent(KIND, found)
        cause = str(findings[0])
    except Blocked as problem:
        cause = str(problem)
    log.warning("snapshot of the extended permit not reused", permit=str(permit), extends=name, message=cause)
    return None


async def find_predecessor(
    reader: ClusterReader,
    namespace: str,
    permit: Parent,
    other: Parent | None,
    rendered: Sequence[Manifest],
    render_varied: Callable[[], Awaitable[Sequence[Manifest]]],
) -> Predecessor | None:
    """The extended permit `other`, if it shares a target with the new rendering, and differs only in generated values."""
    if other is None or not extends(permit, other) or _inputs(other) != _inputs(permit):
        return None
    if _keys(targets_of(other.status["request"])).isdisjoint(_keys(rendered)):
        return None
    try:
        clear = await secrets.read(reader, namespace, other.object)
    except Blocked as problem:
        log.warning("snapshot of the extended permit not reused", permit=str(permit), extends=other.name, message=str(problem))
        return None
    groups = with_targets(other.intent(), clear).groups
    stored = [target for group in groups if group.name != GROUP_NAME for target in group.rendered]
    return Predecessor(other, clear) if is_still_rendered(stored, rendered, await render_varied()) else None


async def created_data(created_by: CreatedBy, extended: Parent) -> list[Key]:
    """The objects with data that the extended permit deletes at its end, unless a follow-up continues them."""
    return [key for key in data_keys(extended.status) if await created_by(extended.uid, key)]


def _inputs(permit: Parent) -> tuple[object, ...]:
    spec = permit.object["spec"]
    requester = spec.get("requester") or {}
    return requester.get("name"), set(requester.get("groups") or ()), spec.get("params") or {}


def _keys(targets: Sequence[Manifest]) -> set[Key]:
    return {Ref.of(target).key for target in targets}
