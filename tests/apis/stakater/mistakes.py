"""Invalid objects of Template Operator's kinds, which are tested against both the models and an API server."""

from typing import Any

from copyhold.apis.meta import Manifest
from tests.apis.mistakes import Mistake
from tests.apis.objects import GONE, changed
from tests.apis.stakater.objects import chart, cluster_instance, instance, template, v2_instance, v2_template

GIVEN = "spec.parameters[0]"
VERSION = "spec.helm.chart.repository.version"
SECRET = {"secretKeyRef": {"name": "db", "key": "password"}}
CONFIG = {"configMapKeyRef": {"name": "settings", "key": "level"}}
FIELDS = [{"name": "ip", "jsonPath": "{.spec.clusterIP}"}]
SERVICE = {"apiVersion": "v1", "kind": "Service", "name": "web"}
EVERY = {"apiVersion": "v1", "kind": "Service"}


def _given(**parameter: Any) -> Manifest:
    return v2_instance({"name": "port"} | parameter)


def _declared(*parameters: Manifest) -> Manifest:
    return v2_template(parameters=list(parameters))


def _output(**output: Any) -> Manifest:
    return v2_template(outputs=[{"name": "service", "fields": FIELDS} | output])


def _selector(**expression: Any) -> Manifest:
    return cluster_instance(selector={"matchExpressions": [{"key": "stage"} | expression]})


MISTAKES = (
    # v1 and legacy: only types and required fields. Template Operator leaves the rest to its controllers.
    Mistake("no spec", changed(instance(), "spec", to=GONE), "spec", "required: add it"),
    Mistake("no template", changed(instance(), "spec", "template", to=GONE), "spec.template", "required: add it"),
    Mistake("an empty template", instance(template=""), "spec.template", "required: add the name of a Template", None),
    Mistake(
        "no template of a cluster instance",
        changed(cluster_instance(), "spec", "template", to=GONE),
        "spec.template",
        "required: add the name of a Template",
        None,
    ),
    Mistake("sync as text", instance(sync="true"), "spec.sync", "without quotes"),
    Mistake("a number as value", instance(parameters=[{"name": "A", "value": 1}]), "spec.parameters[0].value", "in quotes"),
    Mistake(
        "an unknown operator",
        _selector(operator="Is", values=["a"]),
        "spec.selector.matchExpressions[0].operator",
        "In, NotIn",
        None,
    ),
    Mistake(
        "In without values", _selector(operator="In"), "spec.selector.matchExpressions[0].values", "at least one value", None
    ),
    Mistake(
        "Exists with values",
        _selector(operator="Exists", values=["a"]),
        "spec.selector.matchExpressions[0].values",
        "allow none",
        None,
    ),
    Mistake(
        "an invalid label key",
        cluster_instance(selector={"matchLabels": {"a b": "c"}}),
        "spec.selector.matchLabels",
        "label key",
        None,
    ),
    Mistake(
        "an invalid label value",
        cluster_instance(selector={"matchLabels": {"a": "b c"}}),
        "spec.selector.matchLabels",
        "label value",
        None,
    ),
    Mistake(
        "a mapping without namespace",
        template(resources={"resourceMappings": {"secrets": [{"name": "a"}]}}),
        "resources.resourceMappings.secrets[0].namespace",
        "required: add it",
    ),
    Mistake(
        "a chart without name",
        template(resources={"helm": {"chart": {"repository": {"repoUrl": "https://charts.example.com"}}}}),
        "resources.helm.chart.repository.name",
        "required: add it",
    ),
    # B15
    Mistake(
        "required and not overridable",
        _declared({"name": "a", "required": True, "disableOverride": True}),
        GIVEN,
        "cannot be both required and non-overridable",
    ),
    Mistake("a parameter twice", _declared({"name": "a"}, {"name": "a"}), "spec.parameters", "same name", "spec.parameters[1]"),
    Mistake("a parameter without name", _declared({"name": ""}), "spec.parameters[0].name", "must not be empty"),
    Mistake("an unknown type", _declared({"name": "a", "type": "int"}), "spec.parameters[0].type", "'string', 'number'"),
    Mistake("a list as value", _given(value=["b"]), f"{GIVEN}.value", "a string, a number"),
    Mistake("a map as value", _given(value={"b": "c"}), f"{GIVEN}.value", "a string, a number"),
    # B16
    Mistake("both engines", v2_template(gotemplate="a: b", helm=chart()), "spec", "exactly one of gotemplate and helm"),
    Mistake("no engine", changed(v2_template(), "spec", "gotemplate", to=GONE), "spec", "exactly one of gotemplate and helm"),
    # B22
    *(
        Mistake(f"version {version!r}", v2_template(helm=chart(version)), VERSION, says)
        for version, says in (
            ("latest", "must match"),
            ("1.x", "at least 5"),
            ("^1.2.3", "must match"),
            ("1.2.3.4", "must match"),
            ("01.2.3", "must match"),
            (">=1.2.3", "must match"),
        )
    ),
    Mistake(
        "a repository without scheme",
        changed(v2_template(helm=chart()), "spec", "helm", "chart", "repository", "url", to="charts.example.com"),
        "spec.helm.chart.repository.url",
        "must match",
    ),
    Mistake("a long release name", v2_template(helm=chart(releaseName="a" * 54)), "spec.helm.releaseName", "at most 53"),
    Mistake("an unknown Helm version", v2_template(helm=chart() | {"version": "v2"}), "spec.helm.version", "'v3' or 'v4'"),
    Mistake("an unknown mode", v2_template(sync={"mode": "on"}), "spec.sync.mode", "'off', 'revert' or 'strict'"),
    Mistake("an output without a source", _output(), "spec.outputs[0]", "exactly one of from and fromAll"),
    Mistake(
        "an output with from and fromAll",
        _output(**{"from": SERVICE, "fromAll": EVERY}),
        "spec.outputs[0]",
        "exactly one of from and fromAll",
    ),
    Mistake(
        "forEach with fromAll", _output(fromAll=EVERY, forEach="{.a}"), "spec.outputs[0].forEach", "add from, or remove forEach"
    ),
    Mistake("an output without fields", _output(fromAll=EVERY, fields=[]), "spec.outputs[0].fields", "at least 1"),
    Mistake(
        "a field twice",
        v2_template(outputs=[{"name": name, "fromAll": EVERY, "fields": FIELDS} for name in ("a", "b")]),
        "spec.outputs",
        "rename one",
        None,
    ),
    Mistake("no templateRef", changed(v2_instance(), "spec", "templateRef", to=GONE), "spec.templateRef", "required: add it"),
    Mistake(
        "an empty name", v2_instance(templateRef={"name": "", "namespace": "foo"}), "spec.templateRef.name", "must not be empty"
    ),
    Mistake("neither value nor source", _given(), GIVEN, "exactly one of value and valueFrom"),
    Mistake("value and source", _given(value="a", valueFrom=SECRET), GIVEN, "exactly one of value and valueFrom"),
    Mistake(
        "a default beside a value",
        _given(value="a", defaultValue="b"),
        f"{GIVEN}.defaultValue",
        "only with valueFrom",
        GIVEN,
    ),
    Mistake("a default alone", _given(defaultValue="b"), GIVEN, "exactly one of value and valueFrom"),
    Mistake("an empty valueFrom", _given(valueFrom={}), f"{GIVEN}.valueFrom", "exactly one of secretKeyRef"),
    Mistake("two sources", _given(valueFrom=SECRET | CONFIG), f"{GIVEN}.valueFrom", "exactly one of secretKeyRef"),
    Mistake("a list given as value", _given(value=[1]), f"{GIVEN}.value", "a string, a number"),
    Mistake("a map given as default", _given(valueFrom=SECRET, defaultValue={}), f"{GIVEN}.defaultValue", "a string, a number"),
    Mistake(
        "a source without key",
        _given(valueFrom={"secretKeyRef": {"name": "db"}}),
        f"{GIVEN}.valueFrom.secretKeyRef.key",
        "required: add it",
    ),
    Mistake(
        "a ServiceAccount without name",
        changed(v2_instance(), "spec", "serviceAccountRef", to={"name": ""}),
        "spec.serviceAccountRef.name",
        "must not be empty",
    ),
    Mistake(
        "an object without path",
        _given(valueFrom={"objectFieldRef": {"apiVersion": "v1", "kind": "Service", "name": "web"}}),
        f"{GIVEN}.valueFrom.objectFieldRef.jsonPath",
        "required: add it",
    ),
)
