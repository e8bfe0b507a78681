"""The `copyhold.dev` API group: one module per kind, and the types that the kinds share."""

VERSION = "v1alpha1"
