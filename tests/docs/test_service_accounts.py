"""The default values allow each ServiceAccount that the manual or an example names."""

import re
from collections.abc import Iterator
from fnmatch import fnmatch

import pytest
import yaml

from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Manifest
from tests.docs.pages import PAGES, ROOT, blocks
from tests.support.helm import CHART

LIMITS = yaml.safe_load((CHART / "values.yaml").read_text())["impersonation"]
ALLOWED = [*(f"{namespace}/*" for namespace in LIMITS["namespaces"]), *LIMITS["serviceAccounts"]]

FIELDS = {
    "GlobalTenantResource": "serviceAccount",
    "TenantResource": "serviceAccount",
    "GlobalResourcePermitTemplate": "impersonation",
    "ResourcePermitTemplate": "impersonation",
    "TemplateInstance": "serviceAccountRef",
}
BLOCKS = [(f"{page.relative_to(ROOT)}:{block.line}", block) for page in PAGES for block in blocks(page.read_text())]


def accounts(text: str) -> Iterator[str]:
    """The ServiceAccounts of the manifests in a text, or of a fragment that starts with `# KIND`, as NAMESPACE/NAME."""
    fragment = re.match(r"# (\w+)\n", text)
    for document in yaml.safe_load_all(text):
        kind = document.get("kind", fragment and fragment[1])
        if kind in FIELDS and not document.get("apiVersion", "").startswith("capsule."):
            yield from _account(kind, document)


def _account(kind: str, manifest: Manifest) -> Iterator[str]:
    named = manifest.get("spec", {}).get(FIELDS[kind])
    if named:
        yield f"{named.get('namespace', ACCOUNTS_NAMESPACE if kind.startswith('Global') else 'own')}/{named['name']}"
    elif "kind" in manifest and kind in ("TenantResource", "ResourcePermitTemplate"):
        yield "own/default"


def refused(named: list[tuple[str, str]]) -> list[tuple[str, str]]:
    assert named
    return [(place, account) for place, account in named if not any(fnmatch(account, pattern) for pattern in ALLOWED)]


def test_the_manifests_of_the_manual_name_allowed_service_accounts() -> None:
    texts = [
        (place, block.text) for place, block in BLOCKS if block.language == "yaml" and re.search("|".join(FIELDS), block.text)
    ]
    assert refused([(place, account) for place, text in texts for account in accounts(text)]) == []


def test_the_commands_of_the_manual_name_allowed_service_accounts() -> None:
    named = [(place, account) for place, block in BLOCKS for account in re.findall(r"--service-account[ =](\S+/\S+)", block.text)]
    assert refused(named) == []


def test_the_examples_name_allowed_service_accounts() -> None:
    """`copyhold init` writes these files too."""
    files = ROOT.glob("examples/*/parent.yaml")
    assert refused([(file.parent.name, account) for file in files for account in accounts(file.read_text())]) == []


@pytest.mark.parametrize(
    ("text", "account"),
    [
        ("# GlobalTenantResource\nspec: {serviceAccount: {name: a}}", "copyhold-accounts/a"),
        ("{kind: GlobalResourcePermitTemplate, spec: {impersonation: {namespace: shop, name: a}}}", "shop/a"),
        ("{kind: TenantResource, spec: {}}", "own/default"),
    ],
    ids=["fragment", "another namespace", "default"],
)
def test_the_service_account_of_a_manifest_is_found(text: str, account: str) -> None:
    assert list(accounts(text)) == [account]
