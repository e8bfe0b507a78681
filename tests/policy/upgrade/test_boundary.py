"""Only `policy/upgrade` knows what earlier releases have stored. Do not add to the exceptions: convert the data there."""

import re

from tests.compatibility.recordings import HERE, ROOT

EXCEPTIONS = {
    # Texts that users read.
    "apis/stakater/status.py": "the description of a CRD field",
    "apis/reasons.py": "the meanings of two reasons",
    "manager/stakater/v2/report.py": "a message",
    "policy/findings/upgrade.py": "a message",
    "policy/permits/status/conditions.py": "a message",
    "policy/permits/end/leftovers.py": "a message",
    "policy/stakater/v2template.py": "two messages",
    # Limits on what is written today, because an earlier release may run beside this one or after it.
    "apis/copyhold/permitstatus.py": "where a new field is allowed",
    "apis/copyhold/policy.py": "a default that stays out of the CRD",
    "manager/admission/trust.py": "an old replica removes the certificate",
    "policy/agenda/requests.py": "an old replica removes the field",
    "policy/state/shards.py": "where a new field is allowed",
    "policy/permits/approval/template_edits.py": "where a new field is allowed",
    "policy/permits/activation/widening.py": "the entry must verify",
    "policy/stakater/generated/stored.py": "where a new field is allowed",
    # Rules for all data, for which old data is one reason.
    "manager/permits/controller/reconciler.py": "no interrupted activation proves an empty inventory",
    "manager/reconcile/render/jobs.py": "a recorded copy of a Helm release stays",
    "manager/reconcile/rollout/waves.py": "every halt gets its details",
    "manager/cli/console/preview.py": "the console shows no digest",
    "policy/permits/notifications/notification.py": "the fields of a summary are optional",
    "policy/permits/end/outcome.py": "a finished permit is not announced again; the entries must verify",
    "policy/render/groups.py": "a copy is matched by its name",
    "policy/plan/ownership/precedence.py": "nothing refuses a revocation",
    "policy/permits/activation/succession.py": "shared data outlives a permit",
    # Code for an old form that is outside the package.
    "apis/meta.py": "the keys of two old annotations, which admission guards",
    "apis/record.py": "a record with the reason Overridden may lack the state of the exceptions",
    "manager/admission/protection/messages.py": "CEL, which the API server runs on unconverted objects",
    "manager/admission/protection/shared.py": "the same",
    "manager/permits/snapshot/secrets.py": "digests without a key are signed, so they cannot be converted",
    "policy/ssa/masking.py": "computes these digests",
    "manager/cli/copy/rules/parent.py": "the former default ServiceAccount of `copy`",
    "policy/rbac/generated.py": "the former label of generated objects, which needs the rules for their names",
    "policy/rbac/root_binding.py": "the former layouts of generated roles",
    "policy/rollout/history.py": "the cause of a change is unknown without `declared`",
    "policy/ssa/writers.py": "`role_of` needs the field sets of `policy.ssa`, which is a higher layer",
}


def test_only_the_listed_files_name_a_release() -> None:
    versions = [re.escape(folder.name) for folder in (HERE / "releases").iterdir()]
    release = re.compile(rf"\b({'|'.join(versions)})\b|\b(earlier|older) release", re.IGNORECASE)
    patterns = [f"{package}/**/*.py" for package in ("apis", "policy", "manager")]
    files = [file for pattern in patterns for file in ROOT.glob(pattern) if file.parent != ROOT / "policy/upgrade"]
    naming = {file.relative_to(ROOT).as_posix() for file in files if release.search(file.read_text())}
    assert naming == EXCEPTIONS.keys()
