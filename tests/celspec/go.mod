module copyhold.dev/celspec

go 1.27.0

tool copyhold.dev/celspec/celcases

require (
	cel.dev/expr v0.27.0
	google.golang.org/protobuf v1.36.12
)
