"""The code of the commands and the web console, which runs with the credentials of a user. The controller imports none of it."""
