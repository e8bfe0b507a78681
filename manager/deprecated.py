"""Adapters for released classes and functions that have changed. `apis/deprecated.txt` refers to them by name."""

import re
from collections.abc import Callable, Hashable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, ParamSpec, TypeVar

from apis.intent import WriteOptions
from apis.meta import Manifest
from manager.app import settings as replica
from manager.cli import up
from manager.cli.plan_sources import PlanSources
from manager.client.examples.runner import ExampleOptions
from manager.client.inspect import planner
from manager.reconcile.context import Clock, Observer, ReconcileContext
from manager.reconcile.planning.plan_context import PlanContext
from manager.render import jinja
from manager.render.helm.pull.archive import inspect
from manager.render.helm.pull.job import PullLimits
from manager.render.taint import CheckedText, Tainted
from manager.render.text import Unreadable, document
from manager.stakater.rendering import TemplateSource
from policy.account import Accounts
from policy.plan import decision
from policy.plan.ownership.peers import Peer, Proof
from policy.plan.writing.apply_body import PreparedApply
from policy.plan.writing.write_options import prepare_apply
from policy.settings import FLAGS, ControllerSettings, assumed_settings
from policy.ssa.ownership import Holding
from policy.stakater.v2labels import KEEP

K = TypeVar("K", bound=Hashable)
P = ParamSpec("P")
T = TypeVar("T")


def _adapter(present: type, parameters: str, build: Callable[..., object]) -> type:
    """A stand-in for `present` that accepts the released parameters. `isinstance` and `issubclass` treat it as `present`."""

    class Adapter(type):
        def __call__(cls, *args: Any, **kwargs: Any) -> object:
            return build(**dict(zip(parameters.split()[: len(args)], args, strict=True)), **kwargs)

        def __subclasscheck__(cls, other: type) -> bool:
            return issubclass(other, present)

        def __instancecheck__(cls, value: object) -> bool:
            return isinstance(value, present)

    return Adapter(present.__name__, (), {})


def _desk(cluster: Any, around: Any, now: Any, monotonic: Any, **given: Any) -> ReconcileContext:
    limits = {name: given.pop(name) for name in ("width", "patience") if name in given}
    observer = Observer(given.pop("tell")) if "tell" in given else Observer()
    answers = {"holds": True, "grace": 0.0, "urgent": frozenset(), "watch": None, "unwatched": (), "settled": None}
    defaults = {name: lambda *_, answer=answer: answer for name, answer in answers.items()}
    scheduler = SimpleNamespace(plan_context=around, latest=lambda parent: parent, **(defaults | given))
    return ReconcileContext(
        cluster, Clock(now, monotonic), scheduler, observer, ControllerSettings(patience=0.0).with_flags(**limits)
    )


def _surroundings(world: Any, accounts: Accounts, records_say: Any, **given: Any) -> PlanContext:
    source = TemplateSource(**{name: given.pop(name) for name in ("templates", "catch_up", "charts") if name in given})
    return PlanContext(reader=world, settings=ControllerSettings(accounts), created_by=records_say, instances=source, **given)


def _with_controller(present: type, parameters: str, base: Callable[[], ControllerSettings] = ControllerSettings) -> type:
    """An adapter for a class whose settings have moved to its field `controller`."""

    def build(**given: Any) -> object:
        accounts = Accounts(families=given.pop("accounts", {}))
        flags = {name: given.pop(name) for name in FLAGS.intersection(given)}
        return present(controller=replace(base(), accounts=accounts).with_flags(**flags), **given)

    return _adapter(present, parameters, build)


def _planner(world: Any, accounts: Accounts, **given: Any) -> planner.Planner:
    return planner.Planner(reader=world, settings=replace(assumed_settings(), accounts=accounts), **given)


def _item(kin: bool = False, held: tuple[Holding, ...] = (), **given: Any) -> decision.Item:
    proofs = frozenset({Proof.JOINABLE} if kin else ())
    peers = [Peer(hold, proofs=proofs) for hold in held]
    if kin and not peers:
        peers.append(Peer(Holding("", "created", ""), exists=False, proofs=proofs))
    return decision.Item(**given, peers=tuple(peers))


def leaves(archive: bytes, limits: PullLimits) -> bool:
    """Whether a schema of a chart has an external reference."""
    return inspect(archive, limits).remote_schema


def reads_back(text: str) -> bool:
    """Whether YAML reads this text, unquoted, as the same string in each position."""
    try:
        found = document(f"- {text}\n- [{text}]\n- {text[:1000]}: 1\n", 8 * len(text) + 8)
    except Unreadable:
        return False
    return bool(found == [text, [text], {text[:1000]: 1}]) and not text.startswith(("---", "..."))


def is_unsafe(value: str) -> bool:
    """Whether earlier releases refused this value in a text template."""
    return not isinstance(value, CheckedText) and not (re.fullmatch(r"[A-Za-z0-9 _.:/@+=-]*", value) and reads_back(value))


def harmless(value: Any) -> Any:
    """The value as text. Raises Failed if it is unsafe."""
    if isinstance(value, Tainted) and is_unsafe(value):
        raise jinja.Failed("YAML would not read the value as the same string")
    return jinja.to_text(value)


Desk = _adapter(
    ReconcileContext,
    "cluster around now monotonic dependencies holds grace urgent tell watch unwatched settled width patience",
    _desk,
)
Surroundings = _adapter(
    PlanContext,
    "world renderer schemas tenancy accounts index exists records_say optimistic note templates catch_up charts",
    _surroundings,
)
Item = _adapter(decision.Item, "key desired live record condition known kin held namespace_terminating", _item)
Planner = _adapter(planner.Planner, "world renderer schemas accounts preview now progress charts", _planner)
Settings = _with_controller(
    replica.Settings,
    "kubeconfig context default_account allowed_accounts families kinds keeps template_account take_over helm chart_addresses "
    "namespace listen identity leases workers width render_workers admission_url admission_service admission_listen "
    "admission_certificate",
)
UpSettings = _with_controller(
    up.UpSettings, "load data port kubeconfig default_account namespace families template_account helm chart_addresses"
)
RunOptions = _with_controller(ExampleOptions, "keep default_account namespace admission accounts helm chart_addresses")
View = _with_controller(
    PlanSources,
    "paths kubeconfig context default_account allowed_accounts namespace template_account helm chart_addresses",
    assumed_settings,
)
Manner = _adapter(
    WriteOptions, "retain take owner yields ignore repair salt secret", lambda **given: WriteOptions(**given, keep=KEEP)
)


def written(decision: decision.Decision, owner: decision.Owner, found: Manifest) -> PreparedApply:
    """The released `Owner` did not say whether it is an instance, so every owner got the write options of an instance."""
    return prepare_apply(decision, replace(owner, native=False), found)
