package serfrpc

import (
	"io"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"strings"
	"testing"

	"serf-member/internal/expect"
	"serf-member/internal/msgpack"
)

// answering returns a client whose agent sends these bytes, whatever it is asked.
func answering(t *testing.T, answer []byte) *Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	go func() {
		defer listener.Close()
		if connection, err := listener.Accept(); err == nil {
			defer connection.Close()
			connection.Write(answer)
			connection.(*net.TCPConn).CloseWrite()
			io.Copy(io.Discard, connection)
		}
	}()
	return &Client{Address: listener.Addr().String(), TokenPath: os.DevNull}
}

var accepted responseHeader

// success returns the responses to the handshake, the authentication and one command.
func success(body ...any) []byte {
	return msgpack.Append(msgpack.Append(nil, accepted, accepted, accepted), body...)
}

func listOf(address, port any) any {
	return map[string]any{"Members": []map[string]any{{"Name": "a", "Addr": address, "Port": port, "Status": "left", "Other": 1.5}}}
}

func TestTheFirstErrorOfTheAgentCounts(t *testing.T) {
	refused := func(message string) responseHeader { return responseHeader{1, message} }
	for want, packed := range map[string][]byte{
		"Invalid authentication token": msgpack.Append(nil, accepted, refused("Invalid authentication token"), refused("Authentication required")),
		"failed to join":               msgpack.Append(nil, accepted, accepted, refused("failed to join\n\n"), struct{ Num int }{}),
		"incomplete":                   msgpack.Append(nil, accepted, accepted),
	} {
		if err := answering(t, packed).Join(nil, false); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestMembersAreUnknownWithoutAWholeListOfTheRightTypes(t *testing.T) {
	whole := success(listOf("\x0a\x00\x00\x02", 7946))
	answers := [][]byte{success(struct{}{}), success(listOf("\x0a\x00\x00\x02", "7946"))}
	for size := range len(whole) {
		answers = append(answers, whole[:size])
	}
	// A length of four billion must neither be allocated nor counted down.
	for _, list := range []string{"\xdd\xff\xff\xff\xff", "\x91\xdf\xff\xff\xff\xff", "\x91\x81\xdb\xff\xff\xff\xff", "\xc1"} {
		answers = append(answers, append(success(), "\x81\xa7Members"+list...))
	}
	random := rand.NewChaCha8([32]byte{7})
	for size := range 400 {
		noise := make([]byte, size%40)
		random.Read(noise)
		answers = append(answers, append(success(), noise...))
	}
	for _, answer := range answers {
		if members, err := answering(t, answer).Members(); err == nil {
			t.Errorf("%x gives %v", answer, members)
		}
	}
}

// Serf sends an IPv4 address in 4 or in 16 bytes.
func TestMemberAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"\x0a\x00\x00\x02":              "10.0.0.2:7946",
		string(net.ParseIP("10.0.0.3")): "10.0.0.3:7946",
		string(net.ParseIP("fd00::1")):  "[fd00::1]:7946",
	} {
		got, err := answering(t, success(listOf(address, 7946))).Members()
		if err != nil || !reflect.DeepEqual(got, []Member{{"a", want, "left", nil}}) {
			t.Errorf("got %v and %v, want %s", got, err, want)
		}
	}
}
