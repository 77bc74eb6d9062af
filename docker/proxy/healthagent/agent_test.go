package main

import (
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"testing"
)

type readerFunc func([]byte) (int, error)

func (read readerFunc) Read(buffer []byte) (int, error) { return read(buffer) }

func verdictAt(t *testing.T, address net.Addr) string {
	connection, err := net.Dial("tcp", address.String())
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	answer, _ := io.ReadAll(connection)
	verdict, _, _ := strings.Cut(strings.TrimSpace(string(answer)), " ")
	return verdict
}

func TestAnInstanceIsDownExactlyWhileItsLastResultsAreAllFailures(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for retries := 1; retries <= 4; retries++ {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		history := ""
		// The agent reads the next result when it has counted the previous one.
		follow(readerFunc(func(buffer []byte) (int, error) {
			want := "up"
			if strings.HasSuffix(history, strings.Repeat("f", retries)) {
				want = "down"
			}
			if got := verdictAt(t, listener.Addr()); got != want {
				t.Fatalf("with %d retries, after %s: %s", retries, history, got)
			}
			if len(history) == 100 {
				return 0, io.EOF
			}
			result := strconv.FormatBool(random.IntN(3) == 0)
			history += result[:1]
			return copy(buffer, result), nil
		}), listener, retries)
	}
}
