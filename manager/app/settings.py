"""The settings of one replica, from its flags and environment."""

import socket
from dataclasses import field, replace

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE
from copyhold.apis.values import value_class
from copyhold.manager.admission.serve import Serving, serving
from copyhold.manager.app.environment import Switches
from copyhold.policy.election.leases import Terms
from copyhold.policy.settings import ControllerSettings


@value_class
class Settings:
    """The flags of `copyhold run`: those that the controller reads, and those of the process. An empty string is not set."""

    controller: ControllerSettings = field(default_factory=ControllerSettings)
    kubeconfig: str | None = None
    context: str | None = None
    take_over: bool = False
    listen: str = ""
    identity: str = field(default_factory=socket.gethostname)
    leases: bool = True
    terms: Terms = field(default_factory=Terms)
    render_workers: int = 1
    admission_url: str = ""
    admission_service: str = ""
    admission_listen: str = ""
    admission_certificate: str = ""
    admission_missing_template: str = "refuse"
    notification_secrets: tuple[str, ...] = ()
    cluster_name: str = ""
    console_url: str = ""

    @property
    def admission(self) -> Serving | None:
        """The settings of the webhook, or None if it is disabled. Raises Invalid with the name of the flag."""
        return serving(self.admission_url, self.admission_service, self.admission_listen, self.admission_certificate)

    @property
    def native(self) -> bool:
        """Whether this process reconciles Copyhold's own kinds, which include permits."""
        kinds = self.controller.kinds
        return kinds is None or any(kind.family is Family.NATIVE for kind in kinds)

    @property
    def guarded(self) -> frozenset[Family]:
        """The API groups whose admission policies this process maintains."""
        families = self.controller.families
        return families if self.native else families - NATIVE

    def switched(self, switches: Switches) -> Settings:
        """Apply Template Operator's environment switches, which replace `families` and `kinds`.

        Their ServiceAccount is used for Templates, unless a flag names another one.
        """
        account = Identity(self.controller.namespace, switches.account) if switches.account else None
        controller = self.controller.with_flags(families=NATIVE | switches.families, kinds=switches.kinds, keeps=switches.keeps)
        return replace(self, controller=controller.with_defaults(template_account=account))
