"""The reader accepts every common way to save YAML and JSON, and names the cause of an error without quoting a value."""

import json
import subprocess
from pathlib import Path

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.dryrun.files import decode, parse
from copyhold.manager.dryrun.manifests import Found, Skipped, read, scan

HEAD = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"
YAML = HEAD + "data:\n  text: |\n    Grüße 🚀\n"
OBJECT = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"text": "Grüße 🚀\n"}}
JSON = json.dumps(OBJECT)
BARE = {"metadata": OBJECT["metadata"], "data": OBJECT["data"]}
FORMS = {
    "CRLF": (YAML.replace("\n", "\r\n"), 1),
    "no final newline": (YAML.rstrip(), 1),
    "separators with comments": (f"--- # one\n{YAML}...\n---\n# empty\n---\n{YAML}", 2),
    "anchors": (YAML.replace("metadata:\n  name: a", "metadata: {<<: &base {name: b}, name: a}"), 1),
    "JSON with escapes": (JSON, 1),
    "JSON with tabs": (json.dumps(OBJECT, indent="\t"), 1),
    "JSON stream": (json.dumps(OBJECT, indent=2) + JSON + "\n" + JSON, 3),
    "List": (json.dumps({"apiVersion": "v1", "kind": "List", "items": [OBJECT, OBJECT]}), 2),
    "typed list": (json.dumps({"apiVersion": "v1", "kind": "ConfigMapList", "items": [BARE]}), 1),
    "flow style": ('{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {text: "Grüße 🚀\\n"}}', 1),
}
"""The forms that kubectl reads too, each with its number of objects."""
MORE_FORMS = {
    "CR": (YAML.replace("\n", "\r"), 1),
    "directive": (f"%YAML 1.2\n---\n{YAML}", 1),
    "concatenated byte order marks": (f"\ufeff{YAML}\ufeff---\n\ufeff{YAML}\x1a", 2),
    "empty List": (f"apiVersion: v1\nkind: List\nitems:\n---\n{YAML}", 1),
}


def objects(folder: Path, content: bytes, name: str = "a.yaml") -> list[object]:
    """Save a file, and read its folder."""
    (folder / name).write_bytes(content)
    return [found.manifest for found in read([str(folder)])]


@pytest.mark.parametrize("mark", ["", "\ufeff"], ids=["bare", "BOM"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"])
def test_every_unicode_encoding_is_detected(encoding: str, mark: str) -> None:
    assert [decode("a", (mark + text).encode(encoding)) for text in (YAML, JSON)] == [YAML, JSON]


@pytest.mark.parametrize("form", FORMS | MORE_FORMS)
def test_every_form_gives_the_same_objects(tmp_path: Path, form: str) -> None:
    text, count = (FORMS | MORE_FORMS)[form]
    assert objects(tmp_path, text.encode(), "A.JSON") == [OBJECT] * count


@pytest.mark.soak
@pytest.mark.parametrize("form", FORMS)
def test_kubectl_reads_the_same_objects(kubectl: Path, form: str) -> None:
    text, count = FORMS[form]
    command = [kubectl, "annotate", "--local", "-f", "-", "unused-", "-o", "json"]
    printed = subprocess.run(command, input=text.encode("utf-16"), capture_output=True, check=True).stdout.decode()
    assert [value["data"] for _, value in parse("kubectl", printed)] == [OBJECT["data"]] * count


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (HEAD + "data:\n  a: hunter2\n  a: hunter2\n", 'line 7: duplicate key "a" (also on line 6)'),
        (HEAD + HEAD, "separate the objects with a line `---`"),
        ('{}\n{"a": "hunter2",\n "a": 2}', 'line 3: duplicate key "a"'),
        (HEAD + "data:\n\ta: hunter2\n", "line 6: the line is indented with a tab"),
        (HEAD + "data:\n  a: b\n\tc: hunter2\n", "line 7: the line is indented with a tab"),
        (HEAD.replace("  ", "\xa0\xa0"), "non-breaking"),
        (HEAD + "a: {{ hunter2 }}\n", "line 5: a value starts with {{"),
        (HEAD + "a: hunter2: b\n", "line 5: a value contains a colon"),
        (HEAD + "a: @hunter2\n", "line 5: a value starts with *, @"),
        (HEAD + "a: *hunter2\n", "line 5: found undefined alias. If the * or ! is part of a value, quote the value"),
        (HEAD + "a: {b: {{hunter2}}}\n", "line 5: a value starts with {{"),
        (HEAD + 'a: "hunter2\n', "check the indentation, quotes and brackets"),
        (HEAD + "a: \x1b[1mhunter2\n", "line 5: the line contains terminal color codes"),
        (HEAD + "<<<<<<< HEAD\na: hunter2\n=======\n", "line 5: the file has a Git merge conflict"),
        (HEAD + "...\n" + HEAD, "line 6: the document ended above this line"),
        (f"```yaml\n{HEAD}```\n", "line 1: the line is a Markdown code fence"),
        ('{\n"a": "hunter2"\n"b": 1}', "line 3: invalid JSON at column 1: expecting ',' delimiter"),
        ('{\n// hunter2\n"b": 1}', "line 2: invalid JSON at column 1: remove the comment"),
        ('{"a": NaN}', "infinite or NaN"),
        ('{"a": "\\ud83d"}', "incomplete \\u escape"),
        (f"[{JSON}]", "it is a list"),
        (HEAD.replace("kind", "Kind"), "write kind instead of Kind"),
        (
            YAML + "---\n" + HEAD.replace("apiVersion: v1\n", ""),
            "line 9: is not a Kubernetes object (document 2): add apiVersion",
        ),
        (HEAD.replace("ConfigMap", "ConfigMap."), "kind has a space, punctuation"),
        ("{apiVersion: v1, kind: list, items: []}", "write `kind: List`"),
        (HEAD + "  labels: {version: 1.0}\n", "metadata.labels[version] must be a string"),
        (HEAD + "  labels: [hunter2]\n", "metadata.labels must be a map"),
    ],
)
def test_an_error_names_the_file_and_the_cause(tmp_path: Path, text: str, says: str) -> None:
    """A value may be a password, so it is never quoted."""
    with pytest.raises(Invalid) as raised:
        objects(tmp_path, text.encode())
    message = str(raised.value)
    assert (message.startswith(f"{tmp_path}/a.yaml line"), says in message, "hunter2" in message) == (True, True, False), message


def test_another_encoding_is_refused_with_its_line() -> None:
    """kubectl would silently replace the invalid characters."""
    with pytest.raises(Invalid, match="a line 2: is not text in UTF-8: save the file as UTF-8"):
        decode("a", "a: b\nc: Grüße\n".encode("cp1252"))


@pytest.mark.soak
def test_a_large_list_is_read_but_aliases_are_limited() -> None:
    """`kubectl get -A -o yaml` prints one document."""
    assert len(parse("a", "items:\n" + "- [1, 2, 3]\n" * 30_000)[0][1]["items"]) == 30_000
    bomb = "a0: &a0 []\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n}, ' * 10}]\n" for n in range(9))
    with pytest.raises(Invalid, match="more than 100000 values"):
        parse("a", bomb)


def write(folder: Path, files: dict[str, str]) -> list[str]:
    """Create files, and return the folder as the paths of a command."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return [str(folder)]


@pytest.mark.parametrize(
    ("files", "says"),
    [
        ({"c/Chart.yaml": "apiVersion: v2", "c/templates/b.yaml": "{{ end }}"}, "is a Helm chart"),
        ({"values.yaml": "replicas: 1"}, "is not a Kubernetes object"),
    ],
)
def test_a_file_that_changes_the_result_is_never_ignored(tmp_path: Path, files: dict[str, str], says: str) -> None:
    paths = write(tmp_path, {"a.yaml": HEAD} | files)
    items = list(scan(paths))
    assert [item.file for item in items if isinstance(item, Found)] == [f"{tmp_path}/a.yaml"]
    assert [says in item.warning for item in items if isinstance(item, Skipped) and item.warning] == [True]
    with pytest.raises(Invalid, match=says):
        read(paths)


def test_a_linked_folder_is_read_and_a_loop_ends(tmp_path: Path) -> None:
    write(tmp_path, {"base/a.yaml": HEAD, "base/kustomization.yaml": "resources: [a.yaml]", "top/README.md": ""})
    (tmp_path / "top" / "link").symlink_to(tmp_path / "base")
    (tmp_path / "base" / "back").symlink_to(tmp_path / "top")
    assert [found.file for found in read([str(tmp_path / "top")])] == [f"{tmp_path}/top/link/a.yaml"]


MAP = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"


def test_a_list_of_files_needs_no_kubectl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    paths = write(tmp_path, {"a.yaml": MAP % "a", "b.yaml": MAP % "b", "kustomization.yaml": "resources:\n- a.yaml\n# - b.yaml"})
    assert [found.file for found in read(paths)] == [f"{tmp_path}/a.yaml"]
    write(tmp_path, {"kustomization.yaml": "resources: [a.yaml]\nnamespace: shop"})
    with pytest.raises(Invalid, match="install kubectl"):
        read(paths)


@pytest.mark.e2e
def test_a_kustomization_is_built_by_kubectl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kubectl: Path) -> None:
    monkeypatch.setenv("PATH", str(kubectl.parent))
    write(tmp_path / "base", {"a.yaml": MAP % "a", "b.yaml": MAP % "b", "kustomization.yaml": "resources: [a.yaml]"})
    paths = write(tmp_path / "top", {"c.yaml": MAP % "c", "kustomization.yaml": "resources: [../base]\nnamespace: shop"})
    assert [found.manifest["metadata"] for found in read(paths)] == [{"name": "a", "namespace": "shop"}]
    write(tmp_path / "top", {"kustomization.yaml": "secretGenerator: [{name: a, literals: [password=hunter2, wrong]}]"})
    with pytest.raises(Invalid, match="run `kubectl kustomize") as raised:
        read(paths)
    assert "hunter2" not in str(raised.value)
