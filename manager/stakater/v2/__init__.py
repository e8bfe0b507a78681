"""Template Operator v2: parameters, rendering, and the reconcilers of TemplateInstances and Templates."""
