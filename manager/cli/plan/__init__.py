"""`copyhold plan`. It runs `client.planner`, which the console and the library use too."""
