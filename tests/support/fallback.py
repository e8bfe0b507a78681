"""API servers without ValidatingAdmissionPolicy, as before Kubernetes 1.30, and the webhook that replaces the policies."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from manager.admission.sync import policies
from manager.admission.webhooks import standing
from tests.realserver.access import Access
from tests.realserver.server import RealServer
from tests.support.api import Api, Manifest
from tests.support.embedded import EmbeddedServer
from tests.support.permits import PermitWebhook
from tests.support.policies import ALLOWED, MANAGER_NAMESPACE

GROUP = "admissionregistration.k8s.io"
UNSERVED = ("validatingadmissionpolicies", "validatingadmissionpolicybindings")
FLAGS = (
    "--disable-admission-plugins=ServiceAccount,ValidatingAdmissionPolicy,MutatingAdmissionPolicy",
    f"--runtime-config={','.join(f'{GROUP}/v1/{plural}=false' for plural in UNSERVED)}",
)
POLICIES = policies(manager_namespace=MANAGER_NAMESPACE, allowed=[ALLOWED])


def older_embedded() -> EmbeddedServer:
    """An embedded cluster that does not serve the kind."""
    return EmbeddedServer(plain=True, unserved=[f"{plural}.{GROUP}" for plural in UNSERVED])


def older_real(programs: Path) -> RealServer:
    """A control plane that does not serve the kind."""
    return RealServer(programs, apiserver=FLAGS)


@dataclass(slots=True)
class FallbackWebhook:
    """The fallback webhook, running as the controller's ServiceAccount on a server that no other test uses."""

    admin: Api
    webhook: PermitWebhook

    @classmethod
    def begin(cls, admin: Api, manager: Access) -> FallbackWebhook:
        """Start and register the webhook."""
        made = cls(admin, PermitWebhook(manager, policies=POLICIES).start())
        made.register()
        return made

    @property
    def configuration(self) -> Manifest:
        """The webhook configuration."""
        return standing(POLICIES, self.webhook.place, self.webhook.bundle)

    def register(self) -> None:
        """Create or replace the webhook configuration."""
        self.admin.apply(self.configuration, force=True).expect(200, 201)

    @contextmanager
    def silent(self) -> Iterator[None]:
        """Stop the webhook within the block."""
        self.webhook.stop()
        try:
            yield
        finally:
            self.webhook.start()
            self.register()
