package serfrpc

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"serf-member/internal/expect"
	"serf-member/internal/msgpack"
)

func TestTheGatePassesOnEveryByteThatItDoesNotReplace(t *testing.T) {
	values := msgpack.Append(nil, responseHeader{Seq: 1}, requestHeader{Command: "Old"}, struct{ Text string }{strings.Repeat("x", 5000)})
	const garbage = "\xc1 and the rest"
	for _, split := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader} {
		var passed bytes.Buffer
		copyValues(&passed, split(strings.NewReader(string(values)+garbage)), func(value anyHeader) []byte {
			if value.Command == "Old" {
				return msgpack.Append(nil, requestHeader{Command: "New"})
			}
			return nil
		})
		expect.Equal(t, "the stream", passed.String(), strings.Replace(string(values), "Old", "New", 1)+garbage)
	}
}
