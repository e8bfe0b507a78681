"""`copyhold permit templates`: lists the templates that the user can request in a namespace."""

import click

from copyhold.manager.cli.permit.options import DONE, Access, Named, output_option, permit_command, print_document
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.terminal import put, say


@click.command(cls=Named)
@output_option
@permit_command
def templates(access: Access, output: str) -> int:
    """List the templates that you can request in a namespace.

    The list has the local and global templates, with their purpose, the roles that they bind, and their parameters, durations
    and approvers. A template that is not Ready is left out.

    \b
    Example:
      copyhold permit templates -n shop
    """
    from copyhold.manager.cli.permit.describe_template import describe_templates
    from copyhold.manager.client.permits import catalog

    async def work() -> int:
        async with access.connect() as connection:
            found = await catalog.available(connection, lambda text: say(f"copyhold: {text}"))
            if output != "text":
                print_document({"apiVersion": "v1", "kind": "List", "items": found}, output)
            elif found:
                put(describe_templates(found))
            else:
                say(f"no templates in namespace {connection.namespace}")
            return DONE

    return in_loop(work())
