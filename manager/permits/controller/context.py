"""The state that all permits of a replica share: signing keys, the controller's namespace, and observers."""

from collections.abc import Callable
from dataclasses import field

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.permits.controller.records import RecordStore
from copyhold.manager.permits.notifications.notifier import Notifier
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.validation.template import TemplateOf


@value_class
class PermitObserver:
    """Callbacks for each stored transition, a permit's phase, and the seconds that an approval or a removal took."""

    transition: Callable[[Manifest, Manifest], None] = lambda _permit, _transition: None
    stands: Callable[[Manifest, str, bool], None] = lambda _permit, _phase, _overdue: None
    approved: Callable[[float], None] = lambda _seconds: None
    removed: Callable[[float], None] = lambda _seconds: None


@value_class
class Permits:
    """The state that all permits of a replica share.

    `namespace` is the controller's namespace. `heads` has the last verified head of each audit trail.
    """

    keyring: Keyring
    namespace: str
    template_of: TemplateOf
    observer: PermitObserver = field(default_factory=PermitObserver)
    heads: dict[str, str] = field(default_factory=dict)
    notifier: Notifier | None = None
    keep_for: str = ""  # for a template without `keepFor`
    records: RecordStore = field(default_factory=RecordStore)

    def forget(self, uid: str) -> None:
        """Drop the state of a permit that was deleted or has moved to another replica."""
        self.heads.pop(uid, None)
        if self.notifier is not None:
            self.notifier.forget(uid)
