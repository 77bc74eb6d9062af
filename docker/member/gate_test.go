package main

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func TestAnEventShortlyBeforeTheJoinArrivesEachTime(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil).withHandler("note", "user:hello", 30, "#!/bin/sh\nprintf x >>/greetings").start()
	// Each replacement starts with the same Lamport time. Only a busy machine refuses an event.
	for _, want := range []string{"x", "xx"} {
		web := newMember(t, "web-"+want, seed).withWorkload("until serf event -coalesce=false hello; do :; done" + idle).start()
		seed.awaitText("/greetings", want)
		web.crash()
	}
}

func TestEventsAndQueriesAreRefusedWhileTheJoinWaitsForThePort(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil).withHandler("note", "user:hello", 30, "#!/bin/sh\ncat >>/greetings").start()
	web := newMember(t, "web", seed).withWorkload("serf query ask 2>&1; echo query $?" + idle).withPort().start()
	connection, err := net.Dial("tcp", web.rpcAddress())
	must(t, err)
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(patience))
	event := func(sequence int, payload string) []byte {
		return pack(nil, object{"Command": "event", "Seq": sequence}, object{"Name": "hello", "Payload": payload})
	}
	connection.Write(pack(nil,
		object{"Command": "handshake", "Seq": 0}, object{"Version": 1},
		object{"Command": "auth", "Seq": 1}, object{"AuthKey": rpcToken},
		// Its response has floating-point numbers.
		object{"Command": "get-coordinate", "Seq": 2}, object{"Node": "web"},
	))
	connection.Write(event(3, "early"))
	var answer []byte
	for buffer := make([]byte, 1000); !bytes.Contains(answer, []byte(notJoined)); {
		size, err := connection.Read(buffer)
		must(t, err)
		answer = append(answer, buffer[:size]...)
	}
	web.awaitLog(notJoined + "\nquery 1\n")

	web.listen(containerAddress)
	web.awaitJoin(seed)
	connection.Write(event(4, "late"))
	connection.(*net.TCPConn).CloseWrite()
	answer, err = io.ReadAll(connection)
	must(t, err)
	expectEqual(t, "the response on the same connection", string(answer), string(pack(nil, struct {
		Error string
		Seq   int
	}{"", 4})))
	seed.awaitText("/greetings", "late")
	expectEqual(t, "the events", seed.read("/greetings"), "late\n")
}

func TestTheGatePassesOnEveryByteThatItDoesNotReplace(t *testing.T) {
	values := pack(nil, responseHeader{Seq: 1}, requestHeader{Command: "Old"}, struct{ Text string }{strings.Repeat("x", 5000)})
	const garbage = "\xc1 and the rest"
	for _, split := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader} {
		var passed bytes.Buffer
		copyValues(&passed, split(strings.NewReader(string(values)+garbage)), func(value anyHeader) []byte {
			if value.Command == "Old" {
				return pack(nil, requestHeader{Command: "New"})
			}
			return nil
		})
		expectEqual(t, "the stream", passed.String(), strings.Replace(string(values), "Old", "New", 1)+garbage)
	}
}
