"""Chooses the optional API groups of a process. Their code is imported only if one of them is enabled."""

from copyhold.apis.kind import NATIVE
from copyhold.manager.app.optional_parts import OptionalGroups
from copyhold.policy.settings import ControllerSettings


def optional_groups(settings: ControllerSettings) -> OptionalGroups:
    """The optional API groups that these settings enable."""
    if settings.families <= NATIVE:
        return OptionalGroups(settings)
    from copyhold.manager.app.template_operator import TemplateOperatorGroups

    return TemplateOperatorGroups(settings)
