"""Turns the sources of `namespacedItems` into documents.

A copy contains no template, so it is never sent to a worker, and no template limit applies to it. The worker renders only the
group's `additionalMetadata`, on one blank document that represents all copies of the job.
"""

from dataclasses import replace

import orjson

from copyhold.apis.intent import Creation, Group, WriteOptions
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.render.documents import Copy, Document, Job
from copyhold.policy.copies import copy_of, in_every_namespace, sticky_fields, with_keys

_BLANK: tuple[Manifest, str] = ({"apiVersion": "v1", "kind": "Copy", "metadata": {}}, "namespacedItems")


def blank_copy(job: Job) -> list[tuple[Manifest, str]]:
    """The copies to send to the worker: the blank document, if the job has any. It is the last document of the answer."""
    return [_BLANK] if job.copies else []


def copy_document(group: Group, copy: Copy) -> Document:
    """The document for one source, without the group's additional metadata."""
    query = group.copies[copy.query]
    manifest = copy_of(
        with_keys(copy.manifest, query.keys, query.rename_keys), query.selector.keys if query.selector else frozenset()
    )
    if copy.name:
        manifest["metadata"]["name"] = copy.name
    sticky = sticky_fields(copy.manifest)
    # A kubelet keeps an immutable object while any Pod names it, so a restarted Pod could get the old data.
    if group.policy.restart and manifest.pop("immutable", False):
        sticky += ("immutable",)
    options = WriteOptions(ignore=sticky)
    return Document(manifest, f"namespacedItems[{copy.query}]", write_options=options, lineage=copy.lineage)


class Copier:
    """Adds the copies to the documents of jobs. A source that several jobs share is converted once."""

    def __init__(self) -> None:
        self._converted: dict[tuple[int, int, int, str], Document] = {}

    def complete(self, job: Job, rendered: list[Document]) -> list[Document] | Problem:
        """The worker's documents, with the blank document replaced by the job's copies."""
        if not job.copies:
            return rendered
        *documents, blank = rendered
        try:
            copies = [self._document(job, copy) for copy in job.copies if _should_copy(job, copy)]
        except Invalid as problem:
            return problem.reworded(f"{job.place}.{problem}") if job.place else problem
        return documents + [_with_metadata(document, blank.manifest["metadata"]) for document in copies]

    def _document(self, job: Job, copy: Copy) -> Document:
        key = id(job.group), copy.query, id(copy.manifest), copy.name
        if key not in self._converted:
            self._converted[key] = _require_encodable(copy_document(job.group, copy))
        return self._converted[key]


def _should_copy(job: Job, copy: Copy) -> bool:
    """A query for all objects of a kind skips those that exist in every namespace, unless the group adopts them."""
    query = job.group.copies[copy.query]
    chosen = not query.selects_all or job.group.policy.creation is Creation.MERGE
    return chosen or not in_every_namespace(copy.manifest)


def _require_encodable(document: Document) -> Document:
    try:
        orjson.dumps([[[[document.manifest]]]])  # digests and requests wrap a manifest in a few more levels
    except orjson.JSONEncodeError:
        message = f"{document.source}: {document.manifest['metadata'].get('name')} is nested deeper than 250 levels"
        raise Invalid(Reason.RENDER_FAILED, f"{message}: make it flatter") from None
    return document


def _with_metadata(document: Document, extra: Manifest) -> Document:
    metadata = document.manifest["metadata"]
    added = {place: {**metadata.get(place, {}), **values} for place, values in extra.items()}
    return replace(document, manifest={**document.manifest, "metadata": {**metadata, **added}})
