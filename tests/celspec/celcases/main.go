// Command celcases prints each named file of CEL conformance tests as one line of JSON.
package main

import (
	"fmt"
	"log"
	"os"

	// The tests contain messages of these packages.
	_ "cel.dev/expr/conformance/proto2"
	_ "cel.dev/expr/conformance/proto3"
	"cel.dev/expr/conformance/test"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
)

func convert(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var file test.SimpleTestFile
	if err := prototext.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	return protojson.Marshal(&file)
}

func main() {
	for _, path := range os.Args[1:] {
		line, err := convert(path)
		if err != nil {
			log.Fatalf("%s: %v", path, err)
		}
		fmt.Println(string(line))
	}
}
