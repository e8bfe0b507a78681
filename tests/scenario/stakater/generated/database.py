"""An instance that generates a database's password, from a Go template or a chart and in any API group."""

from base64 import b64decode
from typing import Any

from copyhold.apis.meta import KEEP_GENERATED
from copyhold.manager.stakater.generated.store import DATA_KEY, RENDERING_OF
from copyhold.policy.stakater.generated.stored import decode
from tests.support.api import Manifest, eventually, ref
from tests.support.crds import conditions_of
from tests.support.templates import LEGACY, V1, TemplateStage, labelled

GOTEMPLATE = """
{{- $password := randAlphaNum 24 }}
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData:
  password: "{{ $password }}"
  uri: "postgres://app:{{ $password }}@db:{{ .PORT }}"
data: {key: {{ genPrivateKey "ecdsa" | b64enc }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {port: "{{ .PORT }}", checksum: "{{ sha256sum $password }}"}
"""


class Database:
    """`kind` is v1, legacy, cluster or v2. With the URL of a `repository`, the Template has the chart `db` from there."""

    def __init__(self, stage: TemplateStage, kind: str, text: str = GOTEMPLATE, repository: str = "", **sync: Any) -> None:
        self.stage = stage
        self.kind = kind
        self.space = stage.namespace("dev", team=stage.mark)
        self.secret = ref("v1", "Secret", "db", self.space)
        self.settings = ref("v1", "ConfigMap", "settings", self.space)
        self._sync = {"mode": "revert"} | sync
        parameters = [{"name": "PORT", "value": "5432"}]
        source = self._source(text, repository)
        if kind == "v2":
            self.template = stage.v2_template("db", self.space, parameters=parameters, sync=self._sync, **source)
        else:
            self.template = stage.template("db", group=LEGACY if kind == "legacy" else V1, parameters=parameters, **source)

    def _source(self, text: str, repository: str = "") -> Manifest:
        if not repository:
            return {"gotemplate": text.replace(".PORT", ".parameters.PORT") if self.kind == "v2" else text}
        chart = {"name": "db", "version": "1.0.0", "url" if self.kind == "v2" else "repoUrl": repository}
        values = {"valuesTemplate": "port: {{ .parameters.PORT }}"} if self.kind == "v2" else {"values": "port: ${PORT}"}
        return {"helm": {"chart": {"repository": chart}, "releaseName": "db", **values}}

    def install(self) -> Database:
        """Create the instance, and wait until it is Ready."""
        self.stage.ready(self.create().instance, timeout=60)
        return self

    def create(self) -> Database:
        """Create the instance."""
        sync = self._sync["mode"] != "off"
        if self.kind == "v2":
            self.instance = self.stage.v2_instance("db", self.template, self.space)
        elif self.kind in ("v1", "legacy"):
            self.instance = self.stage.instance("db", self.template, self.space, sync=sync)
        else:
            self.instance = self.stage.cluster_instance("db", self.template, labelled(team=self.stage.mark), sync=sync)
        return self

    def values(self, name: str = "db") -> dict[str, str]:
        """The decoded content of a Secret."""
        secret = self.stage.read(ref("v1", "Secret", name, self.space))
        return {key: b64decode(value).decode() for key, value in secret["data"].items()}

    def content(self) -> dict[str, str]:
        """The content of the Secret and the ConfigMap."""
        return self.values() | self.stage.read(self.settings)["data"]

    def shows(self, **data: str) -> None:
        """Wait until the Secret or the ConfigMap has these values, and the controller has finished."""
        eventually(lambda: data.items() <= self.content().items(), timeout=60)
        self.stage.ready(self.instance, timeout=60)
        self.stage.managers[-1].idle()

    def set_port(self, port: str) -> None:
        """Edit the instance's parameter, and wait for the result."""
        self.stage.edit(self.instance, parameters=[{"name": "PORT", "value": port}])
        self.shows(port=port)

    def edit_template(self, **fields: Any) -> None:
        """Merge these fields into the sources of the Template."""
        fields |= self._source(fields["gotemplate"]) if "gotemplate" in fields else {}
        self.stage.api.merge_patch(self.template, {"spec" if self.kind == "v2" else "resources": fields}).expect(200)

    def annotate(self, key: str, value: str | None) -> None:
        """Set or remove an annotation of the instance."""
        self.stage.api.merge_patch(self.instance, {"metadata": {"annotations": {key: value}}}).expect(200)

    def keep(self) -> Database:
        """Keep the generated values through all later edits."""
        self.annotate(KEEP_GENERATED, "true")
        self.stage.managers[-1].idle()
        return self

    def waits(self) -> str:
        """Wait until the instance reports that its edit waits, and return the message."""
        eventually(lambda: "'reason': 'EditWaiting'" in str(self.stage.read(self.instance)["status"]), timeout=60)
        self.stage.managers[-1].idle()
        return self.warning("Ready")

    def warning(self, type_: str = "GeneratedValuesUnverified") -> str:
        """The message of a warning condition, or ""."""
        return conditions_of(self.stage.read(self.instance)).get(type_, {}).get("message", "")

    def renderings(self) -> list[Manifest]:
        """The Secrets with the instance's stored renderings."""
        selector = f"{RENDERING_OF}={self.instance['metadata']['uid']}"
        items = self.stage.api.list("v1", "Secret", labelSelector=selector).expect(200).body["items"]
        return [item | {"apiVersion": "v1", "kind": "Secret"} for item in items]

    def restart(self) -> list[str]:
        """Restart the controller, and return the paths of the Secrets and ConfigMaps that it then writes."""
        manager = self.stage.managers[-1]
        mark = manager.so_far()
        capabilities = self._capabilities()
        manager.restart().idle()
        self.stage.ready(self.instance, timeout=60)
        paths = [sent.path for sent in manager.writes_since(mark) if "/secrets" in sent.path or "/configmaps" in sent.path]
        # A chart's rendering stores the cluster's APIs, to which other tests on the same server may have added.
        has_new_apis = bool(capabilities) and capabilities != self._capabilities()
        return [path for path in paths if not (has_new_apis and "/copyhold-rendering-" in path)]

    def _capabilities(self) -> list[object]:
        secrets = self.renderings() if "helm" in (self.template.get("spec") or self.template["resources"]) else []
        return [decode(b64decode(secret["data"][DATA_KEY])).basis.capabilities for secret in secrets]
