"""Reports the stored renderings in the status of an instance of any API group."""

from collections.abc import Collection

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.status_format import still_waiting
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.policy.stakater.generated.status import reported_warnings, stored_field, warning_messages
from copyhold.policy.withheld import withhold


def rendering_fields(parent: Parent, rendered: Collection[RenderedInstance]) -> Manifest:
    """The status fields after these namespaces were rendered."""
    fields = stored_field(parent, [instance.generated is not None for instance in rendered])
    return fields | still_waiting(parent.object, next((instance.template for instance in rendered), None))


def warnings(parent: Parent, rendered: Collection[RenderedInstance], *, frozen: bool) -> dict[Reason, str]:
    """The messages of the conditions that warn about generated values."""
    if not rendered:
        return {} if frozen else reported_warnings(parent)
    found = {warning for instance in rendered if instance.generated for warning in instance.generated.warnings}
    withheld = [value for instance in rendered for value in instance.withheld]  # a name may come from a Secret
    return warning_messages([(reason, withhold(name, withheld)) for reason, name in found])
