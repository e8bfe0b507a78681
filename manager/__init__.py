"""The controller and the CLI. This is the only package that uses the clock, files and the cluster."""

import apis  # noqa: F401 - installs the import hook for deprecated names
