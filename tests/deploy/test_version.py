"""Copyhold's version is the same in every file, and is newer than all earlier releases."""

import re

import yaml
from click.testing import CliRunner

import copyhold
from copyhold.manager.cli.commands import main
from copyhold.manager.telemetry.metrics import Metrics
from tests.compatibility.recordings import RELEASES, ROOT, numbers
from tests.support.deploy.version import VERSION


def test_the_package_the_chart_and_the_image_have_one_version():
    """`--version` and the metric read the installed package, so run `make setup` after a change."""
    chart = yaml.safe_load((ROOT / "deploy/chart/Chart.yaml").read_text())
    (image,) = yaml.safe_load((ROOT / "deploy/manager/kustomization.yaml").read_text())["images"]
    stated = {
        "chart": chart["version"],
        "appVersion": chart["appVersion"],
        "kustomize": image["newTag"],
        "__version__": copyhold.__version__,
        "--version": CliRunner().invoke(main, ["--version"]).output.split()[-1],
        "copyhold_build_info": re.search(r'copyhold_build_info\{.*version="(.*?)"', Metrics().text().decode())[1],
    }
    assert stated == dict.fromkeys(stated, VERSION)


def test_the_instructions_name_the_image_of_this_version():
    """Only the upgrade guide names the images of earlier releases."""
    pages = [ROOT / "Dockerfile", *ROOT.glob("*.md"), *ROOT.glob("deploy/**/*.md"), *ROOT.glob("docs/**/*.md")]
    tags = {(page.name, tag) for page in pages for tag in re.findall(r"\bcopyhold:(\d+\.\d+\.\d+)", page.read_text())}
    assert ("Dockerfile", VERSION) in tags
    assert {name for name, tag in tags if tag != VERSION} <= {"upgrade.md"}


def test_each_earlier_release_is_recorded_and_has_an_older_version():
    """With the version of an earlier release, an upgrade would keep that release's image."""
    newest, *earlier = re.findall(r"^## \[(.*?)\]", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    assert newest in ("Unreleased", VERSION)
    assert numbers(VERSION) > max(map(numbers, earlier))
    assert {release.name for release in RELEASES} - {newest} == set(earlier)
