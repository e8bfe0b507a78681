"""Implements the `scale`, `eviction` and `finalize` subresources. For `status`, see `Strategy.prepare_status`."""

from dataclasses import replace
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.kinds import namespaces
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, bad_request, conflict, invalid
from copyhold.manager.embedded.apiserver.admission import CREATE, Attempt
from copyhold.manager.embedded.apiserver.body import JSON_PATCH, check_kind
from copyhold.manager.embedded.apiserver.verbs import Done, Verbs
from copyhold.manager.embedded.patch import jsonpatch
from copyhold.manager.embedded.storage.target import DeleteOptions, RequestOptions, Target

_BUILTIN = (".spec.replicas", ".status.replicas", "")
SCALE = Served("autoscaling", "v1", "Scale", "scales", namespaced=True)


@value_class
class ScalePaths:
    """The paths of an object's replica counts and selector."""

    spec: str
    status: str
    selector: str

    @classmethod
    def of(cls, served: Served) -> ScalePaths:
        """Return the paths from the CRD, or those of the built-in workloads."""
        if not served.custom:
            return cls(*_BUILTIN)
        told = served.scale or {}
        return cls(told["specReplicasPath"], told["statusReplicasPath"], told.get("labelSelectorPath") or "")


def scale_of(live: Manifest, served: Served) -> Manifest:
    """Build the Scale of an object."""
    paths = ScalePaths.of(served)
    metadata = live["metadata"]
    kept = {key: metadata[key] for key in ("name", "namespace", "uid", "resourceVersion", "creationTimestamp") if key in metadata}
    selector = _get_path(live, paths.selector) if paths.selector else _selector(live, served)
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": kept,
        "spec": {"replicas": _get_path(live, paths.spec)} if _get_path(live, paths.spec) else {},
        "status": {"replicas": _get_path(live, paths.status) or 0} | ({"selector": selector} if selector else {}),
    }


def _selector(live: Manifest, served: Served) -> str:
    """Format a workload's `matchLabels` as a selector string."""
    if served.custom:
        return ""
    selector = (live.get("spec") or {}).get("selector") or {}
    labels = selector.get("matchLabels", selector if "matchExpressions" not in selector else {})
    return ",".join(f"{key}={value}" for key, value in sorted(labels.items()) if isinstance(value, str))


def write_scale(verbs: Verbs, target: Target, media: str, body: Any, options: RequestOptions) -> Done:
    """Handle a PUT or PATCH of `scale`. The manifest of the result is the new Scale.

    `media` is the patch type, or empty for a PUT. Raises 404, 409, 422.
    """
    live = verbs.read(target)
    given = _requested_scale(scale_of(live, target.served), media, body)
    wanted = given["metadata"].get("resourceVersion") or ""
    if wanted not in ("", "0", live["metadata"]["resourceVersion"]):
        raise conflict(target.about)
    replicas = (given.get("spec") or {}).get("replicas") or 0
    if not isinstance(replicas, int) or isinstance(replicas, bool):
        said = f"json: cannot unmarshal {type(replicas).__name__} into Go struct field ScaleSpec.spec.replicas of type int32"
        raise bad_request(f'Scale in version "v1" cannot be handled as a Scale: {said}')
    if replicas < 0:
        cause = Cause("FieldValueInvalid", f"Invalid value: {replicas}: must be greater than or equal to 0", "spec.replicas")
        raise invalid(ObjectName("autoscaling", "Scale", target.name), [cause])
    path = ScalePaths.of(target.served).spec
    done = verbs.change(target, lambda old: _with_value(old, path, replicas), options)
    return replace(done, manifest=scale_of(done.manifest, target.served), stored=None)


def _requested_scale(scale: Manifest, media: str, body: Any) -> Manifest:
    if not media:
        return {"metadata": {}} | check_kind(body, SCALE)
    changed: Manifest = jsonpatch.json_patch(scale, body) if media == JSON_PATCH else jsonpatch.merge_patch(scale, body)
    return changed


def _get_path(value: Any, path: str) -> Any:
    for part in path.strip(".").split("."):
        value = value.get(part) if isinstance(value, dict) else None
    return value


def _with_value(manifest: Manifest, path: str, value: Any) -> Manifest:
    """Return a copy with the value at `path` replaced."""
    first, _, rest = path.strip(".").partition(".")
    inner = manifest.get(first)
    return manifest | {first: _with_value(inner if isinstance(inner, dict) else {}, rest, value) if rest else value}


def finalize(verbs: Verbs, target: Target, body: Any, options: RequestOptions) -> Done:
    """Handle a PUT of a namespace's `finalize` subresource. Only `spec.finalizers` is changed."""
    given = check_kind(body, target.served)
    return verbs.change(target, lambda old: namespaces.finalized(given, old), options)


def evict(verbs: Verbs, target: Target, body: Any, options: RequestOptions) -> Manifest:
    """Handle a POST of a Pod's `eviction`. PodDisruptionBudgets are ignored, because they have no controller here."""
    live = verbs.read(target)
    admit(verbs, target, body, options)
    uid = live["metadata"]["uid"]
    verbs.delete(replace(target, subresource=""), DeleteOptions(options, uid=uid, judged=True))
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}


_KINDS = {"eviction": ("policy/v1", "Eviction"), "token": ("authentication.k8s.io/v1", "TokenRequest")}


def admit(verbs: Verbs, target: Target, body: Any, options: RequestOptions) -> None:
    """Run admission for a POST to a subresource whose body is not stored. Raises StatusError if it is denied."""
    api_version, kind = _KINDS[target.subresource]
    given: Manifest = body if isinstance(body, dict) else {}
    place = {"name": target.name, "namespace": target.namespace}
    sent = {**given, "apiVersion": api_version, "kind": kind, "metadata": (given.get("metadata") or {}) | place}
    verbs.admission.judge(Attempt(CREATE, target, options.user, sent, None, options.dry_run, options.manifest()))
