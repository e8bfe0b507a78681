"""The parameter that selects the real API server."""

import pytest

REAL = pytest.param("realserver", id="real", marks=pytest.mark.real)
