"""The v1 Template: parameterized manifests, a Helm chart, a Go template or copies. It has no effect until an instance uses it."""

from copyhold.apis.optional_kinds import V1_TEMPLATE
from copyhold.apis.stakater.published import Embedded, Published, Switch


class Parameter(Published):
    """A parameter that an instance may set."""

    name: str | None = None
    """The name of the parameter. Refer to it as `${NAME}`, or as `.NAME` in a Go template."""
    value: str | None = None
    """The default value, used if the instance sets none."""
    required: Switch = False
    """Whether every instance must set the parameter."""
    validation: str | None = None
    """A regular expression (RE2) that a value set by an instance must match. Use `^` and `$` to match the whole value."""


class SetValue(Published):
    """A chart value, as passed to `helm --set`."""

    name: str
    """The path of the value, such as `image.tag`."""
    value: str
    """The value. A substituted parameter always stays a single value, whatever characters it contains."""
    force_string: Switch = False
    """Whether to treat the value as a string even if it looks like a number, as `--set-string` does."""


class SecretKey(Published):
    """A reference to a key of a Secret."""

    key: str
    """The key in the Secret's data."""
    name: str
    """The name of the Secret."""
    namespace: str | None = None
    """The namespace of the Secret. Defaults to the target namespace. Only references to the target namespace, such as
    `${NAMESPACE}`, are substituted in this field."""


class Repository(Published):
    """The location of a chart."""

    name: str
    """The name of the chart. For a chart in a registry, `NAME@sha256:...` pins it by its digest."""
    version: str | None = None
    """The version of the chart, or a range such as `~1.2`. Defaults to the latest version in the repository."""
    repo_url: str | None = None
    """The URL of the repository: `https://...`, or `oci://...` for a registry."""
    username: SecretKey | None = None
    """The Secret key that contains the user name for the repository."""
    password: SecretKey | None = None
    """The Secret key that contains the password for the repository."""


class Chart(Published):
    """A Helm chart."""

    repository: Repository | None = None
    """The location of the chart."""


class Helm(Published):
    """A Helm chart, rendered as by `helm template`. No Helm release is stored."""

    chart: Chart | None = None
    """The chart."""
    release_name: str | None = None
    """The name of the release. Defaults to the name of the Template."""
    values: str | None = None
    """Values for the chart, as a YAML string. An unquoted `${NAME}` is parsed as a YAML value."""
    set_values: tuple[SetValue, ...] = ()
    """Individual values that override `values`."""


class Mapping(Published):
    """An existing object to copy."""

    name: str
    """The name of the object, and of its copies."""
    namespace: str
    """The namespace of the object."""


class ResourceMappings(Published):
    """Existing objects to copy. The copies keep the same names."""

    secrets: tuple[Mapping, ...] = ()
    """Secrets to copy."""
    config_maps: tuple[Mapping, ...] = ()
    """ConfigMaps to copy."""


class Resources(Published):
    """The sources to render. They can be combined."""

    manifests: tuple[Embedded, ...] = ()
    """Manifests whose strings may contain `${NAME}`. A string that is exactly `${{NAME}}` becomes the value parsed as YAML."""
    gotemplate: str | None = None
    """A Go template that renders YAML documents. It can use the Sprig functions, and parameters are its root fields."""
    helm: Helm | None = None
    """A Helm chart."""
    resource_mappings: ResourceMappings | None = None
    """Existing Secrets and ConfigMaps to copy. A TemplateInstance can copy only from namespaces of its own tenant, or from any
    namespace if there are no tenants."""


class Nothing(Published):
    """Always empty. The fields of a Template are at the top level, next to `metadata`."""


class Template(Published):
    """Defines the objects that instances render. Its fields are at the top level, not under `spec`."""

    parameters: tuple[Parameter, ...] = ()
    """The parameters that an instance may set."""
    resources: Resources | None = None
    """The sources to render."""
    spec: Nothing | None = None
    """Always empty. The fields of a Template are at the top level, next to `metadata`."""
    status: Nothing | None = None
    """Always empty."""


KIND = V1_TEMPLATE
