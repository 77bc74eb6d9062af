package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// The part of MessagePack that Serf's RPC uses: https://github.com/msgpack/msgpack/blob/master/spec.md

// An object is a MessagePack map whose keys are strings.
type object = map[string]any

// field returns the zero value if the object lacks the field, or if it has another type.
func field[T any](from object, name string) T {
	value, _ := from[name].(T)
	return value
}

// pack appends a boolean, an int, a string, a list of strings or an object. It does not look for the shortest encoding.
func pack(packed []byte, value any) []byte {
	head := func(format byte, size int) []byte {
		return binary.BigEndian.AppendUint32(append(packed, format), uint32(size))
	}
	switch value := value.(type) {
	case bool:
		if value {
			return append(packed, 0xc3)
		}
		return append(packed, 0xc2)
	case int:
		return binary.BigEndian.AppendUint64(append(packed, 0xd3), uint64(value))
	case string:
		return append(head(0xdb, len(value)), value...)
	case []string:
		packed = head(0xdd, len(value))
		for _, item := range value {
			packed = pack(packed, item)
		}
		return packed
	case object:
		packed = head(0xdf, len(value))
		for key, item := range value {
			packed = pack(pack(packed, key), item)
		}
		return packed
	}
	panic(fmt.Sprintf("%T cannot be packed", value))
}

// unpackAll decodes a sequence of values: nil, bool, int, string (also for binary data), []any and object.
func unpackAll(packed []byte) (values []any, err error) {
	reader := unpacker{rest: packed}
	for len(reader.rest) > 0 {
		values = append(values, reader.value())
	}
	return values, reader.err
}

// An unpacker keeps its first error, and has nothing left to read after it.
type unpacker struct {
	rest []byte
	err  error
}

func (u *unpacker) value() any {
	switch format := int(u.number(1)); {
	case format <= 0x7f:
		return format
	case format <= 0x8f:
		return u.object(uint64(format - 0x80))
	case format <= 0x9f:
		return u.list(uint64(format - 0x90))
	case format <= 0xbf:
		return string(u.take(uint64(format - 0xa0)))
	case format == 0xc0:
		return nil
	case format == 0xc2 || format == 0xc3:
		return format == 0xc3
	case format >= 0xc4 && format <= 0xc6:
		return string(u.take(u.number(1 << (format - 0xc4))))
	case format == 0xca || format == 0xcb:
		// A coordinate's floating-point numbers, which this program only passes on.
		u.take(4 << (format - 0xca))
		return nil
	case format >= 0xcc && format <= 0xcf:
		return int(u.number(1 << (format - 0xcc)))
	case format >= 0xd0 && format <= 0xd3:
		size := uint64(1) << (format - 0xd0)
		// Shifting back extends the sign.
		unusedBits := 64 - 8*size
		return int(int64(u.number(size)<<unusedBits) >> unusedBits)
	case format >= 0xd9 && format <= 0xdb:
		return string(u.take(u.number(1 << (format - 0xd9))))
	case format == 0xdc || format == 0xdd:
		return u.list(u.number(2 << (format - 0xdc)))
	case format == 0xde || format == 0xdf:
		return u.object(u.number(2 << (format - 0xde)))
	case format >= 0xe0:
		return format - 0x100
	default:
		u.fail(fmt.Errorf("unexpected MessagePack format %#x", format))
		return nil
	}
}

func (u *unpacker) list(length uint64) []any {
	items := []any{}
	for ; length > 0 && u.err == nil; length-- {
		items = append(items, u.value())
	}
	return items
}

func (u *unpacker) object(length uint64) object {
	entries := object{}
	for ; length > 0 && u.err == nil; length-- {
		key, isString := u.value().(string)
		if !isString {
			u.fail(errors.New("a MessagePack key is not a string"))
		}
		entries[key] = u.value()
	}
	return entries
}

// number reads an unsigned big-endian number of this many bytes.
func (u *unpacker) number(size uint64) (number uint64) {
	for _, part := range u.take(size) {
		number = number<<8 | uint64(part)
	}
	return number
}

func (u *unpacker) take(size uint64) (taken []byte) {
	if size > uint64(len(u.rest)) {
		u.fail(io.ErrUnexpectedEOF)
		return nil
	}
	taken, u.rest = u.rest[:size], u.rest[size:]
	return taken
}

func (u *unpacker) fail(err error) {
	if u.err == nil {
		u.rest, u.err = nil, err
	}
}
