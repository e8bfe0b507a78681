"""Maps the admission server's paths to the handlers for permits, permit templates and parents."""

from collections.abc import Callable, Mapping
from datetime import datetime
from functools import partial

from copyhold.apis.copyhold import VERSION
from copyhold.apis.meta import GROUP, Manifest
from copyhold.manager.admission.server import Handler
from copyhold.manager.admission.specs import review_parent
from copyhold.manager.admission.webhooks import PARENTS, PERMITS, TEMPLATES
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.permits.validation.template import TemplateOf
from copyhold.manager.permits.webhook.lookups import Lookups
from copyhold.manager.permits.webhook.review import PermitAdmission
from copyhold.manager.render.pool import Renderer
from copyhold.policy.permits.status.trail import Sign
from copyhold.policy.platforms import NO_PRESET, Preset


def template_reader(reader: ClusterReader) -> TemplateOf:
    """Return a function that reads live templates with the controller's permissions, so that an edit applies immediately."""

    async def template_of(kind: str, namespace: str, name: str) -> Manifest | None:
        return await reader.get(await reader.resource(f"{GROUP}/{VERSION}", kind), namespace, name)

    return template_of


def handlers(
    cluster: Cluster,
    renderer: Renderer,
    sign: Sign,
    now: Callable[[], datetime],
    *,
    cache: Cache | None = None,
    platform: Preset = NO_PRESET,
) -> Mapping[str, Handler]:
    """The handler for each path. `now` returns the API server's time."""
    admission = PermitAdmission(template_reader(cluster), renderer.check, sign, now, Lookups(cluster, cache), platform)
    return {
        PERMITS: admission.review,
        TEMPLATES: admission.template,
        PARENTS: partial(review_parent, renderer.check, tenancy=None if cache is None else lambda: cache.tenancy),
    }
