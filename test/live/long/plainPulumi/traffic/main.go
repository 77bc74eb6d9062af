// The apps and the clients of traffic.test.ts.
//
//	traffic serve                     answers with $VERSION at port 8000, and misbehaves as $FAULT says
//	traffic call ADDRESS RATE=URL...  opens RATE connections a second to each URL, and reports at ADDRESS
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func main() {
	if os.Args[1] == "serve" {
		serve()
	} else {
		call(os.Args[2], os.Args[3:])
	}
}

func serve() {
	stopping, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	fault, delay := os.Getenv("FAULT"), time.Duration(0)
	// A start after a crash is slow too.
	if _, err := os.Stat("/crashed"); err == nil || fault == "starts slowly" {
		delay = 8 * time.Second
	} else if fault == "hangs" {
		delay = time.Hour
	}
	select {
	case <-stopping.Done():
		return
	case <-time.After(delay):
	}
	failsAt := time.Now().Add(3 * time.Second)
	if fault == "exits later" {
		time.AfterFunc(time.Until(failsAt), func() { os.Exit(3) })
	}
	http.HandleFunc("/crash", func(http.ResponseWriter, *http.Request) {
		_ = os.WriteFile("/crashed", nil, 0o600)
		os.Exit(4)
	})
	http.HandleFunc("/", func(response http.ResponseWriter, _ *http.Request) {
		if fault == "fails" || fault == "fails later" && time.Now().After(failsAt) {
			response.WriteHeader(http.StatusInternalServerError)
		}
		fmt.Fprint(response, os.Getenv("VERSION"))
	})
	server := &http.Server{Addr: ":8000"}
	go func() { log.Print(server.ListenAndServe()) }()
	<-stopping.Done()
	_ = server.Shutdown(context.Background())
}

// Without keep-alive Go never repeats a request, and resolves the name for each one.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}

// call serves how often each outcome has occurred since the last report, by host.
func call(address string, targets []string) {
	var mutex sync.Mutex
	outcomes := map[string]map[string]int{}
	for _, target := range targets {
		rateText, urlText, _ := strings.Cut(target, "=")
		rate, _ := strconv.Atoi(rateText)
		parsed, _ := url.Parse(urlText)
		name := parsed.Hostname()
		go holdConnection(parsed.Host)
		go func() {
			// A ticker would drop ticks on a busy machine, and so lower the rate.
			for next := time.Now(); ; next = next.Add(time.Second / time.Duration(rate)) {
				time.Sleep(time.Until(next))
				go func() {
					outcome := get(urlText)
					mutex.Lock()
					defer mutex.Unlock()
					if outcomes[name] == nil {
						outcomes[name] = map[string]int{}
					}
					outcomes[name][outcome]++
				}()
			}
		}()
	}
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		mutex.Lock()
		defer mutex.Unlock()
		_ = json.NewEncoder(response).Encode(outcomes)
		clear(outcomes)
	})))
}

// get returns "version VERSION", or what went wrong and when: a busy Docker engine is slow to resolve any name.
func get(target string) string {
	var phase atomic.Value
	phase.Store("starting")
	trace := &httptrace.ClientTrace{
		DNSStart:     func(httptrace.DNSStartInfo) { phase.Store("resolving") },
		ConnectStart: func(string, string) { phase.Store("connecting") },
		GotConn:      func(httptrace.GotConnInfo) { phase.Store("connected") },
	}
	request, _ := http.NewRequestWithContext(httptrace.WithClientTrace(context.Background(), trace), http.MethodGet, target, nil)
	response, err := client.Do(request)
	if err == nil {
		defer response.Body.Close()
		var body []byte
		if body, err = io.ReadAll(response.Body); err == nil && response.StatusCode == http.StatusOK {
			return "version " + string(body)
		} else if err == nil {
			return response.Status
		}
	}
	// Without the addresses, which differ each time.
	parts := strings.Split(err.Error(), ": ")
	return fmt.Sprint(phase.Load(), ": ", parts[len(parts)-1])
}

// holdConnection keeps an idle connection open, as a pool does, so that every drain has to wait.
func holdConnection(address string) {
	for ; ; time.Sleep(time.Second) {
		if connection, err := net.Dial("tcp", address); err == nil {
			_, _ = io.Copy(io.Discard, connection)
			connection.Close()
		}
	}
}
