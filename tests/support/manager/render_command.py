"""Runs `copyhold render` on a small parent."""

from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main

NAMESPACE = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\n"
PARENT = """apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: settings}
spec:
  scope: AllNamespaces
  serviceAccount: {name: distributor, namespace: platform}
  resources:
  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
    targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {a: "{{ namespace.metadata.name }}"}}]
"""


def call(text: str | bytes, *words: str) -> Result:
    """Run a command on standard input."""
    return CliRunner().invoke(main, [*words, "-f", "-"], input=text, prog_name="copyhold")
