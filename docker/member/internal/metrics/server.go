// Package metrics serves the seed's view of the cluster to Prometheus.
package metrics

// This file answers HTTP itself. Linking net/http would add 1.3 MB of resident memory to every member, with or without metrics.

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

// The server shares the container's CPU and memory limits with the agent, so it bounds what scrapers can cost.
const (
	maxConnections = 64
	acceptInterval = 20 * time.Millisecond
	maxRequestSize = 16 << 10
	requestTimeout = 5 * time.Second
	cacheTime      = time.Second
)

type server struct {
	read func() (Snapshot, error)
	// Guards read and its last result.
	mutex    sync.Mutex
	response []byte
	readAt   time.Time
}

// Serve never returns. It calls read only for a scrape, and never from two goroutines at once.
func Serve(listener net.Listener, read func() (Snapshot, error)) {
	s := &server{read: read}
	for slots := make(chan struct{}, maxConnections); ; time.Sleep(acceptInterval) {
		if connection, err := listener.Accept(); err == nil {
			slots <- struct{}{}
			go func() {
				connection.SetDeadline(time.Now().Add(requestTimeout))
				connection.Write(s.answer(connection))
				connection.Close()
				<-slots
			}()
		}
	}
}

func (s *server) answer(request io.Reader) []byte {
	lines := bufio.NewScanner(io.LimitReader(request, maxRequestSize))
	lines.Scan()
	isScrape := strings.HasPrefix(lines.Text(), "GET /metrics ") || strings.HasPrefix(lines.Text(), "GET /metrics?")
	// Closing a connection with unread headers would reset it.
	for lines.Scan() && lines.Text() != "" {
	}
	if !isScrape {
		return response("404 Not Found", "Only GET /metrics is served here.\n")
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if time.Since(s.readAt) > cacheTime {
		if snapshot, err := s.read(); err != nil {
			s.response = response("503 Service Unavailable", err.Error()+"\n")
		} else {
			s.response = response("200 OK", snapshot.format())
		}
		s.readAt = time.Now()
	}
	return s.response
}

func response(status, body string) []byte {
	const headers = "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\nConnection: close"
	return fmt.Appendf(nil, "HTTP/1.1 %s\r\n%s\r\nContent-Length: %d\r\n\r\n%s", status, headers, len(body), body)
}
