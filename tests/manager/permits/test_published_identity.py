"""The permit commands and the console take the preset from the controller."""

from unittest.mock import AsyncMock

import pytest

from copyhold.manager.app.publisher import settings_of
from copyhold.manager.client.permits.identity import comparable
from copyhold.policy.permits.status.actors import same
from copyhold.policy.platforms import PRESETS
from copyhold.policy.settings import ControllerSettings


@pytest.mark.parametrize("platform", ["eks", "none"])
async def test_the_preset_also_separates_the_requesters_of_older_permits(platform):
    published = settings_of(ControllerSettings(platform=PRESETS[platform]))
    binding = {"subjects": [{"kind": "ServiceAccount", "name": "copyhold", "namespace": "copyhold-system"}]}
    reader = AsyncMock()
    reader.get.side_effect = [binding, {"data": {"all": published.model_dump_json(by_alias=True)}}]
    ann, bob = ({"name": name, "uid": "aws-iam-authenticator:1:AROA1"} for name in ("ann", "bob"))
    assert same(ann, await comparable(reader, bob)) == (platform == "none")
