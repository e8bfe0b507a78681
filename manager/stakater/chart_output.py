"""Parses the output of helm for the instances of all API groups."""

from dataclasses import replace

from copyhold.apis.problems import Problem
from copyhold.manager.render.documents import Document
from copyhold.manager.render.pool import Renderer
from copyhold.policy.kube.contents import CRD
from copyhold.policy.stakater.hooks import crd_files


async def parse_chart(renderer: Renderer, output: str) -> tuple[list[Document], list[Document]]:
    """The documents from the `crds/` folders, and those from the templates. Raises the problems of parsing."""
    documents = await _parse(renderer, output)
    count = len(await _parse(renderer, crd_files(output))) if any(map(_is_crd, documents)) else 0
    return [_as_crd_file(each) if _is_crd(each) else each for each in documents[:count]], documents[count:]


async def _parse(renderer: Renderer, text: str) -> list[Document]:
    (found,) = await renderer.manifests([text], "helm")
    if isinstance(found, Problem):
        raise found
    return found


def _is_crd(document: Document) -> bool:
    return document.manifest.get("kind") == CRD[1]


def _as_crd_file(document: Document) -> Document:
    return replace(document, write_options=replace(document.write_options, crd_file=True))
