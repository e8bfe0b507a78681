"""Colleagues in one IAM role use the permit commands. Impersonation imitates the identities of EKS."""

import json
from contextlib import closing

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.policy.platforms import PRESETS
from tests.support.api import ref
from tests.support.permits import REVIEWS, RULES, PermitWebhook
from tests.support.stage import VERSION


@pytest.fixture
def webhook(manager_access):
    with closing(PermitWebhook(manager_access, platform=PRESETS["eks"]).start()) as started:
        yield started


@pytest.fixture
def session(server, permits, tmp_path):
    def log_in(name, role="AWSReservedSSO_dev_1"):
        user = f"{role}:{name}"
        permits.stage.grant_user(user, [*RULES, *REVIEWS], permits.home)
        path = server.kubeconfig(tmp_path / f"{role}-{name}", as_user=user, namespace=permits.home)
        config = json.loads(path.read_text())
        extra = {"arn": [f"arn:aws:sts::1:assumed-role/{role}/{name}"]}
        config["users"][0]["user"] |= {"as-uid": f"aws-iam-authenticator:1:AROA{role}", "as-user-extra": extra}
        path.write_text(json.dumps(config))
        return lambda *words: CliRunner().invoke(main, ["permit", *words, "--kubeconfig", str(path)])

    return log_in


@pytest.mark.e2e
def test_two_colleagues_approve_and_no_user_counts_twice(permits, session):
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template(approvals={"required": 2})["metadata"]["name"]
    ann, bob, eve = map(session, ("ann", "bob", "eve"))
    name = stage.name("permit")
    permit = ref(VERSION, "ResourcePermit", name, permits.home)
    requested = ann("request", template, "--name", name)
    assert requested.exit_code == 0, requested.output
    stage.made.append(permits.reaches(permit, "Requested"))
    assert name in ann("list", "--mine").stdout
    assert name not in bob("list", "--mine").stdout

    approve = ("approve", name, "--yes")
    assert bob(*approve).exit_code == 0
    assert "has approved already" in session("bob", "AWSReservedSSO_admin_2")(*approve).stderr
    assert eve(*approve).exit_code == 0
    approvals = permits.reaches(permit, "Active")["status"]["review"]["approvals"]
    assert [each["reviewer"]["person"] for each in approvals] == ["bob", "eve"]
    verified = ann("verify", name)
    assert verified.exit_code == 0, verified.output
    assert ann("expire", name, "--yes").exit_code == 0
