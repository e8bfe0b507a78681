"""The messages about a permit, and how the user who gets one follows it. Each row ends with an active permit."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import yaml
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.policy.kube.timestamps import format_time
from tests.realserver.access import Access
from tests.scenario.permits.actions import given, said, wake
from tests.support.admission import ours
from tests.support.api import Manifest, eventually, ref
from tests.support.permit import earlier_values
from tests.support.permits import Permits, role_binding
from tests.support.rbac import in_force
from tests.support.stage import RBAC, VERSION, config_map
from tests.support.user_plans import kubeconfig_of


@dataclass
class Desk:
    """A template that lets its requester list Pods, and a terminal for each user."""

    permits: Permits
    server: Access
    folder: Path
    words: str  # the advice that the message must have

    def __post_init__(self) -> None:
        stage = self.permits.stage
        rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}
        stage.create(ref(f"{RBAC}/v1", "ClusterRole", stage.name("pods")) | {"rules": [rule]})
        self.binding = role_binding("access", self.permits.home, stage.name("pods"), self.permits.alice)
        self.template = self.permits.global_template("pods", {"policy": {"protect": True}, "targets": [self.binding]})

    def hears(self, message: str) -> str:
        """Check that the message has the advice, and return it."""
        assert self.words in message, message
        return message

    def run(self, line: str, user: str | None = None) -> Result:
        """Run `copyhold`, by default as an administrator."""
        kubeconfig = self.server.kubeconfig(self.folder / "kubeconfig", as_user=user)
        return CliRunner().invoke(main, line.split(), env={"KUBECONFIG": str(kubeconfig)}, prog_name="copyhold")

    def follow(self, message: str, user: str | None) -> None:
        """Run the last command of a message with the advice."""
        result = self.run(self.hears(message).rpartition("copyhold ")[2].partition("`")[0].partition("\n")[0], user)
        assert result.exit_code == 0, result.output

    def grant(self, permit: Manifest | None = None) -> Manifest:
        """Approve this permit or a new one, and wait until it is active."""
        permits = self.permits
        requested = permits.reaches(permit, "Requested") if permit else permits.asked(self.template)
        return permits.reaches(permits.approve(requested), "Active")

    def grant_again(self) -> None:
        """The access has ended, and the next permit grants it."""
        self.permits.stage.gone(self.binding)
        self.grant()

    def file(self, manifest: Manifest) -> Path:
        """A file with the object."""
        (path := self.folder / "file.yaml").write_text(yaml.safe_dump(manifest))
        return path

    def request(self) -> Manifest:
        """A permit as in a file."""
        template = {"kind": self.template["kind"], "name": self.template["metadata"]["name"]}
        permit = ref(VERSION, "ResourcePermit", self.permits.stage.name("mine"), self.permits.home)
        return permit | {"spec": {"template": template}}


def withdrawn_by_another(desk: Desk) -> None:
    """Another requester deletes the request, and a reviewer follows the advice."""
    permits = desk.permits
    permit = permits.asked(desk.template)
    desk.follow(permits.as_(permits.requester("carol")).delete(permit).expect(403, 422).message, permits.bob)
    permits.reaches(permit, "Denied")
    desk.grant()


def deleted_while_active(desk: Desk) -> None:
    """The requester wants to end the access."""
    permits = desk.permits
    permits.bound("alice", "copyhold-permit-requester")
    desk.follow(permits.as_(permits.alice).delete(desk.grant()).expect(403, 422).message, permits.alice)
    desk.grant_again()


def owned_by_another(desk: Desk) -> None:
    """An administrator adds a label and an owner."""
    permits = desk.permits
    permit, labels = permits.asked(desk.template), {"labels": {"team": "red"}}
    owner = ref(VERSION, desk.template["kind"], "") | {key: desk.template["metadata"][key] for key in ("name", "uid")}
    del owner["metadata"]
    desk.hears(
        permits.stage.api.merge_patch(permit, {"metadata": labels | {"ownerReferences": [owner]}}).expect(403, 422).message
    )
    permits.stage.api.merge_patch(permit, {"metadata": labels}).expect(200)
    desk.grant(permit)


def deleted_target(desk: Desk) -> None:
    """An administrator wants to end the access."""
    desk.grant()
    desk.follow(desk.permits.stage.api.delete(desk.binding).expect(403).message, None)
    desk.grant_again()


def template_in_use(desk: Desk) -> None:
    """The file gives the template another ServiceAccount."""
    desk.grant()
    name = desk.template["metadata"]["name"]
    spec = desk.template["spec"] | {"impersonation": {"name": "other", "namespace": desk.permits.home}}
    line = f"apply -f {desk.file(ref(VERSION, desk.template['kind'], name) | {'spec': spec})} --dry-run"
    desk.follow(desk.run(line).output, None)
    desk.permits.stage.gone(desk.binding)
    eventually(lambda: desk.run(line).exit_code == 0)
    desk.grant()


def template_edited(desk: Desk) -> None:
    """The file changes the approval rules while one request waits for its review, and one for its start."""
    permits, name = desk.permits, desk.template["metadata"]["name"]
    start = format_time(datetime.now(UTC) + timedelta(hours=2))
    waiting, booked = permits.asked(desk.template), permits.approve(permits.asked(desk.template, startTime=start))
    spec = desk.template["spec"] | {"approvals": {"deadline": "9h"}}
    output = desk.run(
        f"apply -f {desk.file(ref(VERSION, desk.template['kind'], name) | {'spec': spec})} --skip-rbac --yes"
    ).output
    assert f"{waiting['metadata']['name']} is not approved yet, so this change ends it" in output, output
    permits.reaches(waiting, "Expired")
    eventually(lambda: "keeps its snapshot" in desk.run(f"status -n {permits.home}").output)
    permits.reaches(booked, "Approved")
    desk.follow(next(line for line in output.splitlines() if booked["metadata"]["name"] in line), None)
    permits.ended(booked)
    desk.grant()


def extended_with_a_changed_role(desk: Desk) -> None:
    """The template's Role has a fixed name, and gains a verb while the permit is Active."""
    permits, rule = desk.permits, {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
    role = ref(f"{RBAC}/v1", "Role", "reader", permits.home)
    permits.bound("alice", "copyhold-permit-requester")

    def offer(*verbs: str) -> None:
        added = {"targets": [role | {"rules": [rule | {"verbs": list(verbs)}]}]}
        permits.stage.edit(desk.template, resources=[*desk.template["spec"]["resources"], added])
        permits.stage.ready(desk.template)

    offer("get")
    first = permits.reaches(permits.approve(permits.asked(desk.template, duration="1h")), "Active")
    offer("get", "list")
    failed = permits.asked(desk.template, "Failed", duration="1h", extends=first["metadata"]["name"])
    desk.follow(failed["status"]["failure"]["message"], permits.alice)
    permits.stage.gone(role)
    desk.grant()


def extended_with_another_reason(desk: Desk) -> None:
    """A target contains the reason. The follow-up keeps the earlier text, until an edit of the template renders it again."""
    permits = desk.permits
    note = ref("v1", "ConfigMap", "note", permits.home) | {"data": {"reason": "{{ request.reason }}"}}
    permits.stage.edit(desk.template, resources=[*desk.template["spec"]["resources"], {"targets": [note]}])
    permits.stage.ready(desk.template)
    first = permits.reaches(permits.approve(permits.asked(desk.template, duration="1h", reason="first")), "Active")

    def extend(word: str, phase: str, flags: str = "") -> Manifest:
        name = permits.stage.name(word)
        desk.run(
            f"permit extend {first['metadata']['name']} -n {permits.home} --duration 1h --name {name} {flags}", permits.alice
        )
        permits.stage.made.append(permit := permits.reaches(ref(VERSION, "ResourcePermit", name, permits.home), phase))
        return permit

    kept = extend("kept", "Requested", "--reason second")
    assert kept["spec"]["reason"] == "second"
    assert kept["status"]["request"]["resources"][-1]["targets"][0]["data"] == {"reason": "first"}
    permits.stage.edit(desk.template, maxDuration="8h")
    permits.stage.ready(desk.template)
    desk.hears(extend("other", "Failed", "--reason second")["status"]["failure"]["message"])
    permits.approve(extend("same", "Requested"))


def roles_of_a_permit(desk: Desk) -> None:
    """The file has the permit without its template."""
    line = f"rbac -f {desk.file(desk.request())}"
    desk.hears(desk.run(line).output)
    assert desk.template["metadata"]["name"] in desk.run(f"{line} --context real").stdout
    desk.grant()


def permit_in_a_file(desk: Desk) -> None:
    """The file for `copyhold apply` has a permit."""
    permits, permit = desk.permits, desk.request()
    permits.bound("alice", "copyhold-permit-requester")
    desk.hears(desk.run(f"apply -f {desk.file(permit)} --yes").output)
    line = f"permit request {desk.template['metadata']['name']} -n {permits.home} --name {permit['metadata']['name']}"
    result = desk.run(line, permits.alice)
    assert result.exit_code == 0, result.output
    permits.stage.made.append(permit)
    desk.grant(permit)


def another_requester(desk: Desk) -> None:
    """The manifest is a copy of the permit of a colleague. The webhook, which would replace the field, is not registered."""
    permits, permit = desk.permits, desk.request()
    api, alice = permits.stage.api, permits.as_(permits.alice)
    copied = permit | {"spec": permit["spec"] | {"requester": {"name": permits.bob, "type": "User"}}}
    mutating, _ = ours(permits.webhook.place, permits.webhook.bundle, f"permits-{permits.stage.mark}", permits.home)
    api.delete(mutating).expect(200)
    desk.hears(eventually(lambda: alice.create(copied, dryRun="All").expect(403, 422).message))
    api.create(mutating).expect(201)
    eventually(lambda: "requester" in alice.create(permit, dryRun="All").expect(201).body["spec"])
    permits.stage.made.append(alice.create(permit).expect(201).body)
    assert desk.grant(permit)["spec"]["requester"]["name"] == permits.alice


def earlier_value_is_rejected(desk: Desk) -> None:
    """A ConfigMap has become immutable while it had the value of a permit. That change cannot be undone."""
    permits, stage = desk.permits, desk.permits.stage
    settings = config_map("settings", {"level": "info"}, permits.home)
    stage.create(settings)
    permit = given(permits, earlier_values.offer(permits, config_map("settings", {"level": "debug"}), protect=False))
    stage.api.merge_patch(settings, {"immutable": True}).expect(200)
    permits.patch(permit, phase="Expired").expect(200)
    message = desk.hears(said(stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete"))[1])
    result = desk.run(message.partition("run `copyhold ")[2].partition("`")[0] + " --yes")
    assert result.exit_code == 0, result.output
    stage.delete(settings)
    stage.create(settings)
    wake(stage.managers[0])  # instead of the back-off
    stage.becomes(permit, lambda live: said(live)[0] == "Expired")
    assert stage.read(settings)["data"] == settings["data"]
    desk.grant()


def offer_as_a_tenant(desk: Desk) -> None:
    """The admin of a namespace may not read the global templates. Her own template then grants the access."""
    permits, stage = desk.permits, desk.permits.stage
    dana = stage.service_account("dana")  # these commands impersonate, so their kubeconfig cannot do that
    in_force(stage.api, stage.create(role_binding("dana", permits.home, "admin", dana.user)))
    as_dana = f"--yes --kubeconfig {kubeconfig_of(stage, desk.folder, dana.name)}"
    desk.hears(desk.run(f"permit offer {stage.name('pods')} -n {permits.home} --auto oncall {as_dana}").output)
    offer(desk, AUTO)

    role = ref(f"{RBAC}/v1", "Role", "pods") | {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]}
    binding = desk.binding | {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "pods"}}
    spec = {"impersonation": {"name": "own"}, "resources": [{"targets": [role, binding]}]}
    desk.template = ref(VERSION, "ResourcePermitTemplate", stage.name("own"), permits.home) | {"spec": spec}
    result = desk.run(f"apply -f {desk.file(desk.template)} {as_dana}")
    stage.made.append(desk.template)
    assert result.exit_code == 0, result.output
    desk.grant()


def offer(desk: Desk, words: str, *, code: int = 0, role: str = "", name: str = "offer") -> str:
    """Run `permit offer`, by default for the role of the desk, and return the output."""
    stage = desk.permits.stage
    name = stage.name(name)
    stage.made += [ref(VERSION, "GlobalResourcePermitTemplate", name), ref(VERSION, "GlobalTenantResource", f"offer-{name}")]
    result = desk.run(f"permit offer {role or stage.name('pods')} --name {name} --yes {words.format(home=desk.permits.home)}")
    assert result.exit_code == code, result.output
    return result.output


def offered(first: str, refused: str, *followed: str, code: int = 1) -> Callable[[Desk], None]:
    """A row for the flags of `permit offer`: those of an earlier run, those that get the advice, and each alternative."""

    def row(desk: Desk) -> None:
        other = desk.permits.stage.namespace("other")
        if first:
            offer(desk, first)
        desk.hears(offer(desk, refused.replace("OTHER", other), code=code))
        for words in followed:
            offer(desk, words.replace("OTHER", other).removesuffix(" RENAMED"), name="second" if "RENAMED" in words else "offer")
        desk.grant()

    return row


def role_for_nodes(desk: Desk) -> None:
    """The role has only cluster-scoped rules."""
    role, rule = desk.permits.stage.name("nodes"), {"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}
    desk.permits.stage.create(ref(f"{RBAC}/v1", "ClusterRole", role) | {"rules": [rule]})
    desk.hears(offer(desk, AUTO, code=1, role=role))
    offer(desk, f"{AUTO} --cluster-wide", role=role)
    desk.grant()


def last_requester(desk: Desk) -> None:
    """An administrator removes the only group of an offer."""
    offer(desk, AUTO)
    command = desk.hears(offer(desk, "--auto oncall-", code=1)).rpartition("`copyhold ")[2].partition("`")[0]
    assert desk.run(f"{command} --yes").exit_code == 0
    desk.grant()


def rewritten_condition(desk: Desk) -> None:
    """An administrator has written the condition, and then adds a group."""
    stage = desk.permits.stage
    template = ref(VERSION, "GlobalResourcePermitTemplate", stage.name("offer"))
    offer(desk, AUTO)
    stage.api.merge_patch(template, {"spec": {"approvals": {"conditions": ["'a' in requester.groups"]}}}).expect(200)
    desk.hears(offer(desk, "--auto b", code=1))
    stage.api.merge_patch(template, {"spec": {"approvals": {"conditions": ["'b' in requester.groups"]}}}).expect(200)
    offer(desk, "--max-duration 2h")
    desk.grant()


def name_of_another_template(desk: Desk) -> None:
    """An administrator has written a template with the name of the offer."""
    desk.hears(offer(desk, f"{AUTO} --name {desk.template['metadata']['name']}", code=1))
    offer(desk, AUTO)
    desk.grant()


AUTO = "-n {home} --auto oncall"

PERMIT_ROWS: dict[str, Callable[[Desk], None]] = {
    ": a reviewer can deny it with: copyhold permit deny ": withdrawn_by_another,
    "): end it with: copyhold permit expire ": deleted_while_active,
    "can add to metadata.ownerReferences: remove the new entry": owned_by_another,
    "To end the permit, run: copyhold permit expire ": deleted_target,
    "wait for its end, or run `copyhold permit expire ": template_in_use,
    "keeps its earlier snapshot: to end it, run `copyhold permit expire ": template_edited,
    "after that time, or first run `copyhold permit expire ": extended_with_a_changed_role,
    "if it contains the reason, extend without --reason": extended_with_another_reason,
    "add its file with -f, or use --context": roles_of_a_permit,
    "run `copyhold permit request` with the name of its template": permit_in_a_file,
    ": remove spec.requester, and check that the controller has registered its admission webhook": another_requester,
    " --force`, and then edit or recreate the object": earlier_value_is_rejected,
    "with a Role and a RoleBinding as its targets, and run `copyhold apply`": offer_as_a_tenant,
    "--to needs --approvers: name who may approve": offered("", "-n {home} --to a", AUTO, "--to a --approvers b", code=2),
    "name who may request the role with --to, or with --auto": offered("", "-n {home}", AUTO, code=2),
    "change the labels of the namespace, or use another --name": offered("-l offered=yes --auto a", AUTO, f"{AUTO} RENAMED"),
    "use another --name for a second offer, or name all namespaces in -n": offered(
        AUTO, "-n OTHER --auto b", "-n OTHER --auto b RENAMED", "-n {home},OTHER --auto b"
    ),
    "add --cluster-wide and name them in --to or --auto": offered(
        AUTO, "--cluster-wide", "--cluster-wide --auto oncall", "--cluster-wide -n {home} --auto b RENAMED"
    ),
    "to print only the flags of this command, add --local": offered(AUTO, f"{AUTO} --export", f"{AUTO} --export --local", code=0),
    "in all namespaces and for these, add --cluster-wide": role_for_nodes,
    ": to withdraw it, run `copyhold delete grpt/": last_requester,
    "make the change with `kubectl edit ": rewritten_condition,
    "is not from `permit offer`: use another --name": name_of_another_template,
}
