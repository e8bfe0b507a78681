"""Adds the docstrings of a model's fields to its JSON Schema.

pydantic's `use_attribute_docstrings` does the same when a class is defined, which would slow down the start of each command.
"""

import ast
import inspect
import sys
from functools import cache
from itertools import pairwise
from typing import Any

from pydantic import GetJsonSchemaHandler
from pydantic_core import CoreSchema

from copyhold.apis.meta import Model


class Described(Model):
    """A model whose field docstrings become the descriptions in the CRD, which `kubectl explain` shows."""

    @classmethod
    def __get_pydantic_json_schema__(cls, core_schema: CoreSchema, handler: GetJsonSchemaHandler) -> dict[str, Any]:
        """Add the descriptions to the schema."""
        schema = handler(core_schema)
        properties = handler.resolve_ref_schema(schema).get("properties", {})
        for name, field in cls.model_fields.items():
            owner = next(base for base in cls.__mro__ if name in inspect.get_annotations(base))
            text = field.description or _docstrings(owner.__module__).get((owner.__name__, name))
            described = properties.get(field.alias, properties.get(name))
            if text and described is not None:
                described["description"] = text
        return schema


@cache
def _docstrings(module: str) -> dict[tuple[str, str], str]:
    """By the names of the class and the field."""
    try:
        source = inspect.getsource(sys.modules[module])
    except OSError, TypeError:  # a frozen program has no source, and validates without descriptions
        return {}
    found = {}
    for model in (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.ClassDef)):
        for statements in pairwise(model.body):
            match statements:
                case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                    found[model.name, name] = inspect.cleandoc(text)
    return found
