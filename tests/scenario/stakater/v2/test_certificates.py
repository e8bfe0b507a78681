"""Generated keys and certificates of a Template are applied once and then frozen."""

from base64 import b64decode

import pytest
from cryptography import x509

from tests.support.api import ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes

TLS = """
{{- $ca := genCA "ca" 365 }}
{{- $made := genSignedCert .parameters.host nil (list .parameters.host) 90 $ca }}
apiVersion: v1
kind: Secret
metadata: {name: tls}
type: kubernetes.io/tls
data: {ca.crt: {{ $ca.Cert | b64enc }}, tls.crt: {{ $made.Cert | b64enc }}, tls.key: {{ $made.Key | b64enc }}}
---
apiVersion: v1
kind: Secret
metadata: {name: users}
stringData: {auth: {{ htpasswd "admin" .parameters.host | quote }}}
"""


@pytest.mark.soak
def test_certificate_is_generated_once_and_signed_by_its_ca(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("tls", stage.home, TLS, parameters=[{"name": "host", "value": "app.example.com"}])
    instance = stage.v2_instance("tls", template, stage.home)
    becomes(stage, instance, {"Applied": ("True", "Success"), "Ready": ("True", "Reconciled")})
    made = stage.read(ref("v1", "Secret", "tls", stage.home))
    authority, certificate = (x509.load_pem_x509_certificate(b64decode(made["data"][key])) for key in ("ca.crt", "tls.crt"))
    certificate.verify_directly_issued_by(authority)
    assert b64decode(stage.read(ref("v1", "Secret", "users", stage.home))["data"]["auth"]).startswith(b"admin:$2a$10$")
    manager.restart()
    becomes(stage, instance, {"Synced": ("False", "Frozen"), "Ready": ("True", "Reconciled")})
    assert stage.read(made)["data"] == made["data"]
