package main

import (
	"bytes"
	"io"
	"net"
	"testing"
	"time"

	"serf-member/internal/expect"
	"serf-member/internal/msgpack"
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
	expect.NoError(t, err)
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(patience))
	event := func(sequence int, payload string) []byte {
		return msgpack.Append(nil, object{"Command": "event", "Seq": sequence}, object{"Name": "hello", "Payload": payload})
	}
	connection.Write(msgpack.Append(nil,
		object{"Command": "handshake", "Seq": 0}, object{"Version": 1},
		object{"Command": "auth", "Seq": 1}, object{"AuthKey": rpcToken},
		// Its response has floating-point numbers.
		object{"Command": "get-coordinate", "Seq": 2}, object{"Node": "web"},
	))
	connection.Write(event(3, "early"))
	const notJoined = "the member has not joined the cluster yet, so no other member would get this; send it later, or set workload.joinFirst"
	var answer []byte
	for buffer := make([]byte, 1000); !bytes.Contains(answer, []byte(notJoined)); {
		size, err := connection.Read(buffer)
		expect.NoError(t, err)
		answer = append(answer, buffer[:size]...)
	}
	web.awaitLog(notJoined + "\nquery 1\n")

	web.listen(containerAddress)
	web.awaitJoin(seed)
	connection.Write(event(4, "late"))
	connection.(*net.TCPConn).CloseWrite()
	answer, err = io.ReadAll(connection)
	expect.NoError(t, err)
	expect.Equal(t, "the response on the same connection", string(answer), string(msgpack.Append(nil, struct {
		Error string
		Seq   int
	}{"", 4})))
	seed.awaitText("/greetings", "late")
	expect.Equal(t, "the events", seed.read("/greetings"), "late\n")
}
