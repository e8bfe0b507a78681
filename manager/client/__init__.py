"""What several commands, the console or the library share. It runs with a user's credentials, and prints nothing."""
