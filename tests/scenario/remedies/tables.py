"""The rows of all tables about parents."""

from tests.scenario.remedies.command_rows import COMMAND_ROWS
from tests.scenario.remedies.controller_rows import CONTROLLER_ROWS
from tests.scenario.remedies.group_rows import GROUP_ROWS
from tests.scenario.remedies.plan_rows import PLAN_ROWS
from tests.scenario.remedies.removal_rows import REMOVAL_ROWS
from tests.scenario.remedies.rollout_rows import ROLLOUT_ROWS
from tests.scenario.remedies.rows import ROWS

TABLES = (ROWS, GROUP_ROWS, REMOVAL_ROWS, ROLLOUT_ROWS, CONTROLLER_ROWS, COMMAND_ROWS, PLAN_ROWS)

ALL_ROWS = {name: row for table in TABLES for name, row in table.items()}
