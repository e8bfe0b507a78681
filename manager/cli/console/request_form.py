"""The form with which a user requests a permit."""

from collections.abc import Mapping

from aiohttp import web

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console import catalog
from copyhold.manager.cli.console.fields import duration_of, fields_of, read_params, start_of
from copyhold.manager.cli.console.page import Page
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.terms import terms
from copyhold.manager.permits.status import place_of


async def _template(page: Page) -> Manifest:
    """The template of a form. It is read once, so that polls send no dry run and an outage does not lose the user's values."""
    if page.request.path in page.viewer.forms:
        return page.viewer.forms[page.request.path]
    kind, name = page.request.match_info["kind"], page.request.match_info["name"]
    templates, gaps = await catalog.read(page.viewer, page.namespace)
    for template in templates:
        if (template["kind"], template["metadata"]["name"]) == (kind, name):
            page.viewer.forms[page.request.path] = template
            return template
    raise Gone(" ".join([f"{kind} {name} does not exist, is not Ready, or is not offered in namespace {page.namespace}.", *gaps]))


def _form(page: Page, template: Manifest, problem: Problem | None, errors: Mapping[str, str]) -> web.Response:
    fields = fields_of(template["spec"].get("paramSchema"))
    return page.render("request", problem, template=template, fields=fields, errors=errors, terms=terms)


async def show(page: Page) -> web.Response:
    """The empty form for a template."""
    if not page.is_refresh:
        page.viewer.forms.pop(page.request.path, None)
    return _form(page, await _template(page), None, {})


async def submit(page: Page) -> web.Response:
    """Create the permit. After a refusal, show the form again with the user's values."""
    template = await _template(page)
    params, errors = read_params(fields_of(template["spec"].get("paramSchema")), page.form)
    if errors:
        return _form(page, template, Invalid(Reason.INVALID, "Correct the marked parameters."), errors)
    try:
        spec = {
            "template": {"kind": template["kind"], "name": template["metadata"]["name"]},
            "params": params or None,
            "reason": page.field("reason") or None,
            "duration": duration_of(page.field("duration")) if page.field("duration") else None,
            "startTime": start_of(page.field("start")) if page.field("start") else None,
        }
        return await create(page, page.field("name"), spec)
    except Problem as problem:
        return _form(page, template, problem, {})


async def create(page: Page, name: str | None, spec: Manifest) -> web.Response:
    """Create a permit in the namespace of the page, and continue on its own page. Raises the server's refusal."""
    made = await client.create(page.viewer.session(page.namespace), client.new_permit(page.namespace, name, spec))
    return page.redirect(f"You requested {place_of(made)}.", "permits", page.namespace, made["metadata"]["name"])
