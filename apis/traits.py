"""How the kinds of parents differ. Shared code asks for one of these traits, and never for the kind."""

from dataclasses import dataclass, replace

from copyhold.apis.instance_keys import INSTANCE_UID


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """The behaviour of a kind of parent. The defaults are those of TenantResource and GlobalTenantResource."""

    temporary: bool = False  # it grants access that ends, so nothing may delay the removal of its targets
    signed_status: bool = False  # users change its intent through the status, which admission protects
    native_status: bool = True  # Copyhold defines its status, which can therefore contain the records
    has_groups: bool = True  # its targets come from groups that its owner can edit, and not from a Template
    in_controller: bool = True  # the controller watches it and its targets; if not, only a call of the library reconciles it
    all_or_nothing: bool = False  # it applies all of its targets or none
    hands_over: bool = True  # it keeps an unwanted target for another parent that renders it
    finalizes_targets: bool = False  # its targets have its finalizer; an annotation keeps one, and no other finalizer is awaited
    uid_label: str = ""  # a label with its UID, on the targets that another controller has applied for it
    plan_hooks: str = "copyhold.policy.plan.hooks:PlanHooks"  # the class with its own rules
    target_hooks: str = "copyhold.manager.reconcile.target_hooks:TargetHooks"  # the class with its own reads and writes
    exception_hooks: str = "copyhold.policy.permits.exceptions.parent:ParentSide"  # the class with its part in an exception

    @property
    def is_resource(self) -> bool:
        """Whether it is a TenantResource or a GlobalTenantResource."""
        return self.has_groups and self.in_controller


_NO_EXCEPTIONS = "copyhold.policy.plan.exception_hooks:ExceptionHooks"

RESOURCE = Traits()
PERMIT = Traits(
    temporary=True,
    signed_status=True,
    has_groups=False,
    all_or_nothing=True,
    hands_over=False,
    plan_hooks="copyhold.policy.permits.plan_hooks:PermitHooks",
    target_hooks="copyhold.manager.permits.targets.target_hooks:PermitTargets",
    exception_hooks="copyhold.policy.permits.exceptions.permit:PermitSide",
)
LIBRARY_OWNER = Traits(
    in_controller=False, hands_over=False, plan_hooks="copyhold.policy.library_hooks:LibraryHooks", exception_hooks=_NO_EXCEPTIONS
)
V1_INSTANCE = Traits(
    native_status=False,
    has_groups=False,
    plan_hooks="copyhold.policy.stakater.plan_hooks:InstanceHooks",
    target_hooks="copyhold.manager.stakater.target_hooks:InstanceTargets",
    exception_hooks=_NO_EXCEPTIONS,
)
V2_INSTANCE = replace(V1_INSTANCE, all_or_nothing=True, finalizes_targets=True, uid_label=INSTANCE_UID)


def traits_of(*, temporary: bool, library: bool, target_finalizer: bool, native: bool) -> Traits:
    """The traits for the fields of a `Kind`."""
    if temporary:
        return PERMIT
    if library:
        return LIBRARY_OWNER
    if target_finalizer:
        return V2_INSTANCE
    return RESOURCE if native else V1_INSTANCE
