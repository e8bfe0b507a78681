"""Validation rules that are checked by the API server in CEL, and in Python for objects that did not pass through a server."""

from collections.abc import Callable
from typing import Any, ClassVar, Self

from pydantic import GetJsonSchemaHandler, ValidationError, model_validator
from pydantic_core import CoreSchema, InitErrorDetails, PydanticCustomError, PydanticUndefined

from copyhold.apis.described import Described
from copyhold.apis.values import value_class


@value_class
class Rule:
    """A validation rule for the objects of a model.

    `cel` sees the object as `self`. It is empty if the schema enforces the rule (by list map keys, for example) or only Python
    checks it. `path` is the field that the message refers to, relative to the object. `reason` is FieldValueInvalid,
    FieldValueForbidden, FieldValueRequired or FieldValueDuplicate.
    """

    cel: str
    message: str
    holds: Callable[[Any], bool]
    path: tuple[str, ...] = ()
    reason: str = "FieldValueInvalid"

    def validation(self) -> dict[str, str]:
        """The entry of `x-kubernetes-validations`."""
        place = {"fieldPath": "".join(f".{part}" for part in self.path)} if self.path else {}
        return {"rule": self.cel, "message": self.message, "reason": self.reason, **place}


class Ruled(Described):
    """A model with validation rules. A subclass must include the inherited rules: `rules = Base.rules + (...)`."""

    rules: ClassVar[tuple[Rule, ...]] = ()

    @model_validator(mode="before")
    @classmethod
    def _null_is_the_default(cls, data: Any) -> Any:
        """Replace a null field (an empty `policy:`, for example) with its default, as the API server does."""
        if not isinstance(data, dict) or None not in data.values():
            return data
        defaulted = {field.alias for field in cls.model_fields.values() if field.default not in (None, (), PydanticUndefined)}
        return {key: value for key, value in data.items() if value is not None or key not in defaulted}

    @model_validator(mode="after")
    def _judge(self) -> Self:
        broken: list[InitErrorDetails] = [
            {"type": PydanticCustomError("rule", "{text}", {"text": rule.message}), "loc": rule.path, "input": None}
            for rule in self.rules
            if not rule.holds(self)
        ]
        if broken:
            # pydantic prefixes these locations with that of this object, so each failed rule keeps its own field path.
            raise ValidationError.from_exception_data(type(self).__name__, broken)
        return self

    @classmethod
    def __get_pydantic_json_schema__(cls, core_schema: CoreSchema, handler: GetJsonSchemaHandler) -> dict[str, Any]:
        """Add the CEL rules to the schema."""
        schema = super().__get_pydantic_json_schema__(core_schema, handler)
        served = [rule.validation() for rule in cls.rules if rule.cel]
        if served:
            handler.resolve_ref_schema(schema)["x-kubernetes-validations"] = served
        return schema
