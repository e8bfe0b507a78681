"""The checks of a chart archive before helm gets it."""

import io
import tarfile
from gzip import compress

import pytest
from hypothesis import given
from hypothesis.strategies import binary

from copyhold.manager.render.helm.pull.archive import inspect
from copyhold.manager.render.helm.pull.errors import InvalidChart
from copyhold.manager.render.helm.pull.job import PullLimits
from tests.support.charts import chart

LIMITS = PullLimits(unpacked=1024 * 1024)


def schema(text: str | bytes, path: str = "values.schema.json") -> bytes:
    """A chart with a schema of its values."""
    return chart(files={path: text})


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("{}", False),
        ('{"$schema": "http://json-schema.org/draft-07/schema#"}', False),
        ('{"$schema": "https://json-schema.org/draft/2020-12/schema"}', False),
        ('{"$id": "https://example.com/s", "$ref": "#/definitions/a"}', False),
        ('{"properties": {"$ref": {"$ref": "#/a"}}}', True),  # a property with that name is a harmless false positive
        ('{"$ref": "https://example.com/s"}', True),
        ('{"$ref": "file:///etc/passwd"}', True),
        ('{"$ref": "other.json"}', True),
        ('{"a": [{"b": {"$ref": "http://127.0.0.1/"}}]}', True),
        ('{"\\u0024ref": "http://127.0.0.1/"}', True),
        ('{"$ref": "http://127.0.0.1/", "$ref": "#/a"}', True),
        ('{"$dynamicRef": "http://127.0.0.1/"}', True),
        ('{"$schema": "http://127.0.0.1/"}', True),
        ('{"$schema": "http://json-schema.org.example.com/"}', True),
        ('{"$ref": 7}', True),
        ("{", True),
        ("[" * 100_000, True),
        (b"\xff\xfe", True),
    ],
)
def test_schema_with_an_external_reference_is_detected(text: str | bytes, expected: bool) -> None:
    assert inspect(schema(text), LIMITS).remote_schema is expected


OUTSIDE = '{"$ref": "http://127.0.0.1/"}'


@pytest.mark.parametrize(
    "path", ["values.schema.json", "charts/sub/values.schema.json", "./values.schema.json", "a/../values.schema.json"]
)
def test_schema_is_found_in_subcharts_and_under_any_spelling_of_its_path(path: str) -> None:
    assert inspect(schema(OUTSIDE, path), LIMITS).remote_schema


def test_a_schema_is_found_in_a_packed_chart() -> None:
    assert inspect(chart(files={"charts/sub-1.0.0.tgz": schema(OUTSIDE)}), LIMITS).remote_schema


def test_nesting_depth_of_charts_is_limited() -> None:
    packed = chart()
    for _ in range(12):
        packed = chart(files={"charts/sub-1.0.0.tgz": packed})
    with pytest.raises(InvalidChart, match="nested too deeply"):
        inspect(packed, LIMITS)


def test_a_sparse_file_is_refused() -> None:
    """The declared size of a sparse file differs from the number of bytes that are read."""
    entry = tarfile.TarInfo("hello/values.schema.json")
    entry.type = tarfile.GNUTYPE_SPARSE
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as archive:
        archive.addfile(entry)
    with pytest.raises(InvalidChart):
        inspect(compress(packed.getvalue()), LIMITS)


def test_oversized_tar_header_is_refused() -> None:
    entry = tarfile.TarInfo("hello/a")
    entry.pax_headers = {"comment": "x" * (2 * 1024 * 1024)}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT) as archive:
        archive.addfile(entry)
    with pytest.raises(InvalidChart, match="unpacks to more than 1048576 bytes"):
        inspect(compress(packed.getvalue()), LIMITS)


@given(binary(max_size=2000))
def test_random_bytes_are_refused_without_a_crash(text: bytes) -> None:
    for packed in (text, compress(text), chart()[:20] + text):
        try:
            inspect(packed, LIMITS)
        except InvalidChart:
            continue
