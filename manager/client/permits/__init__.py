"""Works with permits as a user, for the commands and the web console. It neither prints nor prompts."""
