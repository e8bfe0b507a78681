"""Template Operator v2: parameters, rendering, and the reconcilers of TemplateInstances and Templates.

docs/reference/template-operator.md lists the differences that affect a migration. These are on purpose too:

- A JSON string is parsed for the types `array` and `object`, and `outputs` accepts more, so that stored objects stay valid.
- The controller watches the metadata of sources itself, so it never reports `WatchesPending`.
- `ImpersonationNotPermitted` is reported only when a source is read.
- `EnforcementActive` keeps its last value while the webhook configurations are unreadable.
- `strict` allows an update that changes nothing.
"""
