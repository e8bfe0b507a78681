"""Chooses the optional API groups of a process. Their code is imported only if one of them is enabled."""

from apis.kind import NATIVE
from manager.app.optional_parts import OptionalGroups
from policy.settings import ControllerSettings


def optional_groups(settings: ControllerSettings) -> OptionalGroups:
    """The optional API groups that these settings enable."""
    if settings.families <= NATIVE:
        return OptionalGroups(settings)
    from manager.app.template_operator import TemplateOperatorGroups

    return TemplateOperatorGroups(settings)
