module copyhold.dev/celspec

go 1.26.0

tool copyhold.dev/celspec/celcases

require (
	cel.dev/expr v0.25.3
	google.golang.org/protobuf v1.36.12
)
