"""Reports the stored renderings in the status of an instance of any API group."""

from collections.abc import Collection

from apis.kind import Parent
from apis.meta import Manifest
from manager.reconcile.rendered import RenderedInstance
from policy.stakater.generated.status import regeneration_warning, reported_warning, stored_field
from policy.stakater.upgrade import OFFLINE_FOR, offline_for
from policy.withheld import withhold


def rendering_fields(parent: Parent, rendered: Collection[RenderedInstance]) -> Manifest:
    """The status fields after these namespaces were rendered."""
    fields = stored_field(parent, [instance.generated is not None for instance in rendered])
    offline = offline_for(parent, next((instance.template for instance in rendered), None))
    return fields if offline is None else fields | {OFFLINE_FOR: offline}


def warning(parent: Parent, rendered: Collection[RenderedInstance], *, frozen: bool) -> str:
    """The message of the condition RegeneratedOnEdit, or ""."""
    if not rendered:
        return "" if frozen else reported_warning(parent)
    secrets = [key for instance in rendered if instance.generated for key in instance.generated.regenerated]
    withheld = [value for instance in rendered for value in instance.withheld]  # a name may come from a Secret
    return regeneration_warning(withhold(key.name, withheld) for key in secrets)
