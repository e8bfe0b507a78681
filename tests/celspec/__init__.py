"""The conformance tests of the CEL specification, in the version that `go.mod` pins."""
