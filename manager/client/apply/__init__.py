"""Applies and deletes parents together with their generated roles, with the permissions of the user."""
