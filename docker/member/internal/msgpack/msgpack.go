// Package msgpack encodes and decodes MessagePack as Serf does.
package msgpack

import (
	"bytes"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

var dialect codec.MsgpackHandle

// Append appends the values. It panics for a type that has no encoding.
func Append(packed []byte, values ...any) []byte {
	buffer := bytes.NewBuffer(packed)
	encoder := codec.NewEncoder(buffer, &dialect)
	for _, value := range values {
		encoder.MustEncode(value)
	}
	return buffer.Bytes()
}

// A Decoder reads no further than the end of each value. It skips unknown fields, and fails for one of another type.
type Decoder = codec.Decoder

func NewDecoder(from io.Reader) *Decoder { return codec.NewDecoder(from, &dialect) }
