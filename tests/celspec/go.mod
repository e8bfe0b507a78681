module copyhold.dev/celspec

go 1.27.0

tool copyhold.dev/celspec/celcases

require (
	// Later versions contain no conformance tests, which are in github.com/cel-expr/cel-conformance instead.
	cel.dev/expr v0.26.0
	google.golang.org/protobuf v1.36.12
)
