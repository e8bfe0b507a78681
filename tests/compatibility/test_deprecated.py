"""The table of old names, `apis/deprecated.txt`. This is the only test that uses old import paths."""

import importlib
import inspect
import re
import subprocess
import sys
import warnings
from dataclasses import replace
from datetime import UTC, datetime
from importlib import import_module
from pathlib import Path
from typing import Any, cast

import pytest

from apis.deprecated import TABLE
from apis.intent import Identity, WriteOptions
from manager.app.wiring import WiredController
from manager.reconcile.context import Observer, ReconcileContext, Result
from manager.reconcile.state import ParentState
from policy.account import Accounts
from policy.kube.timestamps import format_time
from policy.plan.decide import Decision, Owner, Verb
from policy.plan.order import Plan
from policy.settings import ControllerSettings
from tests.compatibility.recordings import DELETED
from tests.support import build
from tests.support.build import item, live, parent, record

ROOT = Path(__file__).parents[2]
LIST = (Path(__file__).with_name("releases") / "0.1.0/surface.txt").read_text().splitlines()
RELEASED = [line.split()[1:3] for line in LIST if line.startswith("name ") and line not in DELETED]
NOW = datetime(2026, 1, 1, tzinfo=UTC)


def load(path: str) -> tuple[Any, str]:
    """The value of `module:name`, and the last DeprecationWarning that getting it caused."""
    module, _, name = path.partition(":")
    with warnings.catch_warnings(record=True, action="always", category=DeprecationWarning) as caught:
        value = getattr(import_module(module), name)
    assert caught is not None
    return value, str(caught[-1].message) if caught else ""


def old(path: str) -> Any:
    """The value of an old name."""
    return load(path)[0]


def test_every_old_name_warns_and_names_a_replacement_that_is_not_deprecated() -> None:
    paths = {f"{module}:{name}" for module, name in RELEASED if module in TABLE}
    paths |= {path for path in TABLE if ":" in path and "." not in path.partition(":")[2]}
    wrong = []
    for path in sorted(paths):
        value, warning = load(path)
        module, _, name = warning.partition(" is deprecated: use ")[2].rpartition(".")
        present, again = load(f"{module}:{name}")
        adapted = len(TABLE.get(path, ())) > 1
        if again or not warning.startswith(path.replace(":", ".")) or not (adapted or value is present):
            wrong.append(path)
    assert (len(paths) > 1000, wrong) == (True, [])


def test_every_old_attribute_is_a_property_of_its_class() -> None:
    """A row with a typo in the class name would fail at import; this finds rows that are never applied."""
    members = [re.split(r"[:.](?=\w+(?:\.\w+)?$)", path) for path in TABLE if "." in path.partition(":")[2]]
    found = [inspect.getattr_static(old(f"{'.'.join(module)}:{owner}"), name) for *module, owner, name in members]
    assert {type(each) for each in found} == {property}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("code", "warning"),
    [
        ("import manager.desk", "manager.desk is deprecated: use manager.reconcile.context"),
        ("from policy import decide", "policy.decide is deprecated: use policy.plan.decide"),
        ("from manager.cli import main; main.commands", "manager.cli.main is deprecated: use manager.cli.commands.main"),
        ("from manager.install import install; install.__code__", "use manager.client.install.installer.install"),
        ("from manager.stakater.pulling.job import Job", "use manager.render.helm.pull.job.PullJob"),
        ("from manager.tenure import *; Tenure, WHOLE", "use manager.reconcile.state.ParentState"),
    ],
)
def test_a_script_is_warned_at_its_own_line(code: str, warning: str) -> None:
    """Python shows a DeprecationWarning by default only if it is attributed to `__main__`."""
    done = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True)
    assert re.search(rf"^<string>:1: DeprecationWarning: .*{re.escape(warning)}$", done.stderr, re.MULTILINE)


@pytest.mark.e2e
@pytest.mark.parametrize("module", ["manager.cli", "manager.embedded"])
def test_the_released_main_modules_run_without_a_warning(module: str) -> None:
    done = subprocess.run([sys.executable, "-W", "error", "-m", module, "--help"], cwd=ROOT, capture_output=True, text=True)
    assert (done.returncode, done.stderr, done.stdout.lower()[:6]) == (0, "", "usage:")


@pytest.mark.parametrize("path", ["manager.desk:absent", "manager.cli:absent", "apis.intent:absent"])
def test_a_name_that_never_existed_is_an_attribute_error(path: str) -> None:
    with pytest.raises(AttributeError, match="has no attribute 'absent'"):
        load(path)


def test_a_renamed_function_is_the_same_function() -> None:
    assert old("policy.permits.moments:stamp") is format_time


def test_a_released_call_with_old_keywords_fills_the_result_that_it_passes() -> None:
    """The released function `patient` filled its `Next` argument. Its successor `delay_pruning` returns the result."""
    desk = old("manager.desk:Desk")(None, None, lambda: NOW, lambda: 5.0, None, patience=2.0)
    removal = Decision(item(None, live(), record()), Verb.REMOVE, record().reason)
    plan, following = Plan(Owner("manager", "uid", "ns/name"), (removal,)), old("manager.desk:Next")()
    tenure = old("manager.tenure:Tenure")(parent("one"), None, {})
    left = old("manager.carry:patient")(desk=desk, tenure=tenure, plan=plan, following=following)
    assert (left.decisions, following) == ((), Result({record().unit: 2.0}))
    assert isinstance(desk, ReconcileContext)
    assert isinstance(desk, old("manager.desk:Desk"))


def test_old_attributes_and_constructor_keywords_work() -> None:
    with pytest.warns(DeprecationWarning, match="ParentState"):
        state = cast(Any, ParentState)(parent=parent("one"), memory="stored", records={}, units=frozenset("a"))
    with pytest.warns(DeprecationWarning, match=r"ParentState.units is deprecated: use ParentState.last_plan.units"):
        assert state.units == frozenset("a")
    assert (state.inventory, state.last_plan.units) == ("stored", frozenset("a"))


def test_an_old_keyword_of_replace_does_not_change_the_original() -> None:
    desk = old("manager.desk:Desk")(None, None, lambda: NOW, lambda: 5.0, None, patience=2.0)
    with pytest.warns(DeprecationWarning, match="ReconcileContext.patience"):
        changed = replace(desk, patience=3.0)
    assert (desk.settings.patience, changed.settings.patience) == (2.0, 3.0)


def test_the_released_controller_constructor_builds_a_wired_controller() -> None:
    told = old("manager.controller:Told")()
    with pytest.warns(DeprecationWarning, match="WiredController.told"):
        controller = old("manager.controller:Controller")(None, None, None, ControllerSettings(), told=told, now=lambda: NOW)
    assert (type(controller), type(told), controller.observer is told) == (WiredController, Observer, True)


def test_the_released_classes_of_settings_take_their_arguments_in_the_released_order() -> None:
    account = Identity("platform", "runner")
    made = [
        old("manager.settings:Settings")("config", None, account, namespace="tools"),
        old("manager.up:Settings")((), None, 0, None, account, "tools"),
        old("manager.planning:View")((), "config", None, account, (), "tools"),
        old("manager.examples.runner:RunOptions")(False, account, "tools", leaving=1.0),
    ]
    for each in made:
        assert each.controller.accounts == Accounts(account, "tools")
        with pytest.warns(DeprecationWarning, match="controller"):
            assert (each.default_account, each.namespace, each.helm) == (account, "tools", ())
    assert old("manager.controller:Options")(Accounts(account), 2, 3) == ControllerSettings(Accounts(account), workers=2, width=3)
    assert old("manager.plan:Planner")(None, None, None, Accounts(account), None, NOW).accounts == Accounts(account)


def test_the_released_apply_retains_fields_for_any_owner() -> None:
    found = build.stored(build.applied(f_spec={"f:a": {}}), body={"spec": {"a": 1}})
    desired = build.want(body={"spec": {"b": 2}}, write_options=WriteOptions(retain=True))
    decision = Decision(item(desired, live()), Verb.APPLY, record().reason)
    assert old("policy.stakater.writing:written")(decision, build.OWNER, found).body["spec"] == {"a": 1, "b": 2}


def test_released_write_options_keep_the_labels_of_an_instance() -> None:
    """The released class `Manner` always protected these labels from `ignore`."""
    manner = old("apis.intent:Manner")(ignore=("metadata",))
    assert manner == WriteOptions(ignore=("metadata",))
    assert all(
        f"templates.v2.stakater.com/{name}".startswith(manner.keep) for name in ("instance", "instance-uid", "instance-ref")
    )


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_an_item_of_the_first_release_names_its_other_parents() -> None:
    planner, other = importlib.import_module("policy.decide"), build.hold(build.OTHER)
    wanted, found = build.want(), build.live(other)
    joining = planner.Item(wanted.key, wanted, found, None, True, True, True, (other,))
    assert (joining.kin, joining.held, planner.decide(joining, build.OWNER).verb) == (True, (other,), "Apply")
    assert planner.decide(planner.Item(wanted.key, wanted, found, None, held=(other,)), build.OWNER).verb == "Conflict"
