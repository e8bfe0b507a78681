"""`copyhold schemas`."""

import json

from click.testing import CliRunner

from copyhold.apis.kind import EVERY, kinds
from copyhold.manager.cli.commands import main


def test_a_schema_refuses_unknown_fields_except_in_targets(tmp_path):
    assert CliRunner().invoke(main, ["schemas", str(tmp_path)]).exit_code == 0
    assert len(list(tmp_path.glob("*/*.json"))) == len(kinds(EVERY))
    spec = json.loads((tmp_path / "copyhold.dev/globaltenantresource_v1alpha1.json").read_text())["properties"]["spec"]
    assert spec["additionalProperties"] is False
    assert spec["properties"]["resources"]["items"]["properties"]["targets"]["items"].get("additionalProperties", True)
