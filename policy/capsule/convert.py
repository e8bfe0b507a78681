"""Converts a Capsule replication to a Copyhold parent. docs/guides/capsule.md has the table of fields."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from pydantic import ValidationError

from copyhold.apis import capsule
from copyhold.apis.copyhold.duration import seconds
from copyhold.apis.copyhold.query import Reference
from copyhold.apis.intent import Identity
from copyhold.apis.invalid import explain
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Blocked, Invalid
from copyhold.policy.account import Accounts, resolve_account
from copyhold.policy.capsule.hand_over import status_account
from copyhold.policy.capsule.metadata import IDENTITY, converted_metadata, non_empty, without_unset
from copyhold.policy.capsule.model import NATIVE_KINDS, Block, Replication, Spec
from copyhold.policy.capsule.own_kinds import object_warnings, template_warnings
from copyhold.policy.rbac.own_account import RUNNER
from copyhold.policy.ssa.fields import step

_SYNTAX = re.compile(r"\{\{(.*?)\}\}|\{[{%#]", re.DOTALL)
"""A placeholder of Capsule, or text that would start a Jinja2 tag."""

_NATIVE_PLACE = re.compile(r"spec\.resources\[(\d+)\](\.targets|\.template|\.missingKey)?")
_EACH_NAMESPACE = "{{ item.metadata.name }}"
_NO_REQUIREMENTS: tuple[object, ...] = (("matchLabels", {}), ("matchExpressions", []))
_RESERVED_LABELS = (capsule.LEGACY_LABEL, f"{capsule.GROUP}/managed-by", *capsule.REPLICATION_LABELS)


@dataclass(slots=True)
class Conversion:
    """The converted parent, which is usable only without `errors`. Each message starts with a field of the replication."""

    replication: Parent
    manifest: Manifest = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)
    origins: list[tuple[str, str]] = field(default_factory=list)  # for each group: the path of its block, and of its generator

    @property
    def parent(self) -> Parent:
        """The manifest as a parent."""
        return Parent(NATIVE_KINDS[self.replication.kind.kind], self.manifest)

    def located(self, message: str) -> str:
        """A message about the converted parent, with the field paths of the replication."""

        def origin(place: re.Match[str]) -> str:
            if int(place[1]) >= len(self.origins):  # the message quotes a template
                return place[0]
            block, generator = self.origins[int(place[1])]
            return block + {None: "", ".targets": ".rawItems"}.get(place[2], f"{generator}{place[2]}")

        return _NATIVE_PLACE.sub(origin, message.removeprefix(f"{self.replication}: "))


def convert(replication: Parent, account: Identity | None = None) -> Conversion:
    """Convert a replication. `account` is the ServiceAccount for one that names none."""
    given = without_unset(replication.object, ("rawItems",))
    result = Conversion(Parent(replication.kind, given))
    try:
        spec = Replication.model_validate({name: value for name, value in given.items() if name not in IDENTITY}).spec
        result.manifest = _Converter(result, spec).manifest(account)
        if not result.errors:
            resolve_account(result.parent.intent().identity, result.parent.namespace or "default", Accounts())
    except ValidationError as error:
        result.errors.append(explain("", error, Replication).removeprefix(": "))
    except Invalid as problem:
        result.errors.append(result.located(str(problem)))
    except Blocked as problem:  # the controller may allow this ServiceAccount
        result.warnings.append(f"spec.serviceAccount: {problem}")
    return result


class _Converter:
    """Builds the manifest, and adds its messages to the result."""

    def __init__(self, result: Conversion, spec: Spec) -> None:
        self._result, self._spec, self._replication = result, spec, result.replication
        self._local = result.replication.kind.namespaced
        self._scope = "Namespace" if self._local else spec.scope or "Namespace"
        self._in_namespaces = self._scope == "Namespace"
        self._placeholders = {"tenant.name": "None" if self._scope == "None" else "{{ tenant.metadata.name }}"}
        if self._in_namespaces:
            self._placeholders["namespace"] = "{{ namespace.metadata.name }}"

    def _warn(self, place: str, message: str) -> None:
        self._result.warnings.append(f"{place}: {message}")

    def _fail(self, place: str, message: str) -> None:
        self._result.errors.append(f"{place}: {message}")

    def _keep_or_warn(self, value: Any, place: str, *, when: bool, reason: str = "") -> Any:
        """Return the value if `when` is true. Otherwise drop it with a warning."""
        if value and not when:
            where = "a TenantResource" if self._local else f"scope {self._scope}"
            self._warn(place, f"dropped, because {reason or f'Capsule ignores it in {where}'}")
        return value if when else None

    def manifest(self, account: Identity | None) -> Manifest:
        spec, kind = self._spec, self._result.parent.kind
        metadata, warnings = converted_metadata(self._replication.object["metadata"], namespaced=self._local)
        self._result.warnings += warnings
        never = spec.resync_period is not None and seconds(spec.resync_period) == 0
        selector = dict(item for item in (spec.tenant_selector or {}).items() if item not in _NO_REQUIREMENTS)
        converted = non_empty(
            scope=self._keep_or_warn(spec.scope, "spec.scope", when=not self._local),
            tenantSelector=self._keep_or_warn(selector, "spec.tenantSelector", when=not self._local and self._scope != "None"),
            serviceAccount=self._account(account),
            dependsOn=list(spec.depends_on),
            resyncPeriod=self._keep_or_warn(
                spec.resync_period, "spec.resyncPeriod", when=never, reason="Copyhold watches for changes"
            ),
            cordoned=spec.cordoned,
        )
        for name, value in (("triggers", spec.triggers), ("triggerMinInterval", spec.trigger_min_interval)):
            self._keep_or_warn(value, f"spec.{name}", when=False, reason="Copyhold watches every source and target")
        if spec.settings.adopt and any(block.policy is None for block in spec.resources):
            effect = "sets policy.protect: false, so that adopted objects stay editable. Created objects lose their protection"
            self._warn("spec.settings.adopt", f"{effect}: set policy.protect: true to protect both")
        groups = [group for at, block in enumerate(spec.resources) for group in self._groups(block, f"spec.resources[{at}]")]
        return {
            "apiVersion": kind.api_version,
            "kind": kind.kind,
            "metadata": metadata,
            "spec": converted | {"resources": groups},
        }

    def _account(self, given: Identity | None) -> Manifest | None:
        named, home = self._spec.service_account, self._replication.namespace
        if not self._local:
            if not named and given is None:
                remedy = "pass --service-account NAMESPACE/NAME, and --rbac to print its permissions"
                self._fail("spec.serviceAccount", f"is not set, and Copyhold never uses its controller's permissions: {remedy}")
            return named or (None if given is None else {"name": given.name, "namespace": given.namespace})
        if named:
            self._keep_or_warn(named.get("namespace"), "spec.serviceAccount.namespace", when=False)
            return {key: value for key, value in named.items() if key != "namespace"}
        for candidate in (given, status_account(self._replication)):
            if home and candidate is not None and candidate.namespace == home:
                return {"name": candidate.name}
        remedy = "print its permissions with --rbac, or name another ServiceAccount of the same namespace"
        self._warn("spec.serviceAccount", f"is not set, so the output names the ServiceAccount {RUNNER}: {remedy}")
        return {"name": RUNNER}

    def _policy(self, block: Block) -> Manifest:
        """Capsule deletes data without a confirmation, so a group that prunes is disposable."""
        policy = block.policy
        if policy is None:
            adopt, force, keeps = self._spec.settings.adopt, self._spec.settings.force, not self._spec.pruning_on_delete
            policy = non_empty(creation=adopt and "Merge", force=force, deletion=keeps and "Orphan") | {"protect": not adopt}
        return policy if policy.get("deletion") == "Orphan" else policy | {"disposable": True}

    def _groups(self, block: Block, place: str) -> Iterator[Manifest]:
        """One group for the raw items and copies of a block, one for copies from all namespaces, and one for each generator."""
        context = [self._context(one, f"{place}.context.resources[{at}]") for at, one in enumerate(block.context.resources)]
        shared = non_empty(
            policy=self._policy(block),
            namespaceSelector=self._keep_or_warn(
                block.namespace_selector, f"{place}.namespaceSelector", when=self._in_namespaces
            ),
            additionalMetadata=self._additional_metadata(block, f"{place}.additionalMetadata"),
            context=non_empty(resources=context),
        )
        sources = list(self._sources(block, place))
        if not sources:
            self._warn(place, "dropped, because it renders nothing")
        for generator, source in sources:
            self._result.origins.append((place, generator))
            yield shared | source

    def _sources(self, block: Block, place: str) -> Iterator[tuple[str, Manifest]]:
        items = self._keep_or_warn(block.namespaced_items, f"{place}.namespacedItems", when=self._in_namespaces) or ()
        copies = [self._copy(item, f"{place}.namespacedItems[{at}]") for at, item in enumerate(items)]
        targets = [self._target(item, f"{place}.rawItems[{at}]") for at, item in enumerate(block.raw_items)]
        from_all = [copy for copy in copies if copy.get("namespace") == _EACH_NAMESPACE]
        from_one = [copy for copy in copies if copy not in from_all]
        if from_one or targets:
            yield "", non_empty(namespacedItems=from_one, targets=targets)
        if from_all:
            yield "", {"forEach": {"apiVersion": "v1", "kind": "Namespace"}, "namespacedItems": from_all}
        for at, generator in enumerate(block.generators):
            path = f".generators[{at}]"
            for message in template_warnings(generator.template):
                self._warn(f"{place}{path}.template", message)
            if re.search(r"""\.tenant(\.|\s+["`])rbac\b""", generator.template):
                self._warn(f"{place}{path}.template", "Copyhold does not provide .tenant.rbac: use .tenant.status.owners")
            if self._keep_or_warn(
                generator, f"{place}{path}", when=bool(generator.template.strip()), reason="its template is empty"
            ):
                yield path, {"engine": "gotemplate", "missingKey": generator.missing_key, "template": generator.template}

    def _additional_metadata(self, block: Block, place: str) -> Manifest:
        converted: dict[str, Manifest] = {"labels": {}, "annotations": {}}
        for name, values in converted.items():
            for key, value in getattr(block.additional_metadata, name).items():
                path = f"{place}.{name}{step(key)}"
                if "{{" in key:
                    self._fail(path, "a key cannot have a placeholder here: move it to the metadata of a raw item or generator")
                elif self._keep_or_warn(
                    key, path, when=name != "labels" or key not in _RESERVED_LABELS, reason="Capsule reserves it"
                ):
                    values[key] = self._text(value, path)
        return non_empty(**converted)

    def _target(self, item: Manifest, place: str) -> Manifest:
        target: Manifest = self._convert_templates(item, place)
        namespace = text_at(target, "metadata", "namespace")
        for message in object_warnings(item):
            self._warn(place, message)
        if isinstance(target.get("metadata"), dict) and (self._in_namespaces or target["metadata"].get("namespace") == ""):
            target["metadata"].pop("namespace", None)
            if namespace not in ("", self._placeholders.get("namespace")):
                self._warn(f"{place}.metadata.namespace", "dropped, because Capsule overwrites it with each namespace")
        return target

    def _reference(self, item: Manifest, place: str) -> Manifest:
        reference: Manifest = self._convert_templates({key: value for key, value in item.items() if value != ""}, place)
        if reference.get("namespace") == "":
            del reference["namespace"]
        if "name" in reference:
            self._keep_or_warn(
                reference.pop("selector", None), f"{place}.selector", when=False, reason="`name` selects the object"
            )
        return reference

    def _copy(self, item: Manifest, place: str) -> Manifest:
        reference = self._reference(item, place)
        for message in object_warnings(item):
            self._warn(place, message)
        try:  # here, because its position can differ in the converted parent
            Reference.model_validate(reference)
        except ValidationError as error:
            self._result.errors.append(f"{place}.{explain('', error, Reference).removeprefix(': ')}")
        if "{{" in str(reference):
            self._warn(
                place, "Capsule 0.14 does not replace these placeholders, but Copyhold does: check it with `copyhold plan`"
            )
        if self._local or "namespace" in reference:
            return reference
        if not reference.get("selector"):
            self._fail(f"{place}.namespace", "is not set, so Capsule reads all namespaces: set the namespace of the source")
            return reference
        effect = "forEach searches all namespaces, which is slow in a large cluster and lets any tenant add a source"
        self._warn(f"{place}.namespace", f"is not set, so {effect}: set it if the sources are in one namespace")
        return reference | {"namespace": _EACH_NAMESPACE}

    def _context(self, item: Manifest, place: str) -> Manifest:
        if not item.get("index"):
            self._fail(f"{place}.index", "is not set, so Capsule uses the position: set a name, and use it in the generators")
        return self._reference(item, place)

    def _convert_templates(self, value: Any, place: str) -> Any:
        if isinstance(value, list):
            return [self._convert_templates(inner, f"{place}[{at}]") for at, inner in enumerate(value)]
        if not isinstance(value, dict):
            return self._text(value, place) if isinstance(value, str) else value
        converted = {self._text(key, place): self._convert_templates(inner, place + step(key)) for key, inner in value.items()}
        if len(converted) < len(value):
            self._fail(place, "two keys are the same after their placeholders are replaced: remove one")
        return converted

    def _text(self, text: str, place: str) -> str:
        """Convert Capsule's placeholders to Jinja2. The warning quotes nothing, because the text may be secret."""
        if any(found[1] is not None and found[1].strip() not in self._placeholders for found in _SYNTAX.finditer(text)):
            known = " and ".join(f"{{{{{name}}}}}" for name in self._placeholders)
            self._warn(place, f"an unknown placeholder is replaced with nothing, as in Capsule: scope {self._scope} has {known}")
        return _SYNTAX.sub(self._replacement, text)

    def _replacement(self, found: re.Match[str]) -> str:
        return f'{{{{ "{found[0]}" }}}}' if found[1] is None else self._placeholders.get(found[1].strip(), "")
