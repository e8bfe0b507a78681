"""Provides the real helm to the tests of this folder."""

from tests.support.chart_hosts import helm

__all__ = ["helm"]
