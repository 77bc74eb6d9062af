package main

import (
	"bytes"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

var dialect codec.MsgpackHandle

// pack appends the values. It panics for a type that has no encoding.
func pack(packed []byte, values ...any) []byte {
	buffer := bytes.NewBuffer(packed)
	encoder := codec.NewEncoder(buffer, &dialect)
	for _, value := range values {
		encoder.MustEncode(value)
	}
	return buffer.Bytes()
}

// A decoder reads no further than the end of each value. It skips unknown fields, and fails for one of another type.
type decoder = codec.Decoder

func newDecoder(from io.Reader) *decoder { return codec.NewDecoder(from, &dialect) }
