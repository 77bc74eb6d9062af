// The web server that all contenders of the apps and rollout benchmarks run. It shuts down gracefully, as a production server does.
package main

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

const (
	// A deployment script creates this file to take the instance out of the balancer.
	drainFile = "/tmp/drain"
	// The handler of the event deploy writes its payload to this file.
	payloadFile = "/www/version"
	// With this greeting or payload, the server starts but /version fails.
	badVersion = "bad"
	// RFC 6455, section 1.3.
	websocketGUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
)

func main() {
	greeting := os.Getenv("GREETING")
	if greeting == "" {
		log.Fatal("GREETING is not set")
	}
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, greeting) })
	http.HandleFunc("GET /index.html", healthCheck)
	http.HandleFunc("GET /version", func(w http.ResponseWriter, _ *http.Request) { version(w, greeting) })
	http.HandleFunc("POST /echo", echo)
	http.HandleFunc("GET /slow", slow)
	http.HandleFunc("GET /websocket", websocket)

	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	server := &http.Server{Addr: ":8000"}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	<-stopping.Done()
	if err := server.Shutdown(context.Background()); err != nil {
		log.Fatal(err)
	}
}

// healthCheck answers 404 while the instance drains, which HAProxy's `disable-on-404` understands.
func healthCheck(w http.ResponseWriter, _ *http.Request) {
	if _, err := os.Stat(drainFile); err == nil {
		w.WriteHeader(http.StatusNotFound)
	}
}

// version says which instance has answered, and what it runs.
func version(w http.ResponseWriter, greeting string) {
	// A Swarm's task has no such file.
	content, _ := os.ReadFile(payloadFile)
	payload := strings.TrimSpace(string(content))
	if greeting == badVersion || payload == badVersion {
		w.WriteHeader(http.StatusInternalServerError)
	}
	host, _ := os.Hostname()
	json.NewEncoder(w).Encode(map[string]string{"host": host, "image": greeting, "payload": payload})
}

func echo(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Write(body)
}

func slow(w http.ResponseWriter, r *http.Request) {
	delay, err := time.ParseDuration(r.FormValue("delay"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	time.Sleep(delay)
	fmt.Fprintln(w, "done")
}

// websocket accepts the handshake and keeps the connection open until the client closes it.
func websocket(w http.ResponseWriter, r *http.Request) {
	digest := sha1.Sum([]byte(r.Header.Get("Sec-WebSocket-Key") + websocketGUID))
	w.Header().Set("Connection", "Upgrade")
	w.Header().Set("Upgrade", "websocket")
	w.Header().Set("Sec-WebSocket-Accept", base64.StdEncoding.EncodeToString(digest[:]))
	w.WriteHeader(http.StatusSwitchingProtocols)
	connection, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		log.Print(err)
		return
	}
	defer connection.Close()
	io.Copy(io.Discard, connection)
}
