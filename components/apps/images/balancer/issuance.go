package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"
)

const (
	// Where the ACME server is answered. HAProxy sends its requests there.
	challengePort = 8406
	// How often it looks whether a certificate has to be renewed: with a third of its time left, or when the server says so.
	renewalPause = time.Minute
	// How long after an order that the server has refused for good.
	orderPause = time.Hour
	// CertMagic's pauses between failed orders grow to six hours. After this long it starts again with short ones.
	backoffLimit = time.Hour
)

// What `npm run status` reads.
var reportFile = runFolder + "/certificates.json"

// `npm start` creates this file to have failed orders repeated at once.
var retryFile = runFolder + "/retry-orders"

type certificateReport struct {
	Host string `json:"host"`
	// Both are zero if there is none.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Why the last order has failed; empty if it has not.
	Fault string `json:"fault"`
}

// The certificates that are ordered, and renewed, in the background.
type issuance struct {
	from   authority
	hosts  []string
	end    func()
	began  time.Time
	faults sync.Map
	report string
}

// startIssuance needs a HAProxy that runs, through which the server asks.
func startIssuance(from authority) *issuance {
	running, end := context.WithCancel(context.Background())
	started := &issuance{from: from, hosts: from.hosts(), end: end, began: time.Now()}
	if len(started.hosts) == 0 {
		return started
	}
	// It has dozens of lines for each order.
	silent := zap.NewNop()
	var config *certmagic.Config
	cache := certmagic.NewCache(certmagic.CacheOptions{
		GetConfigForCert:   func(certmagic.Certificate) (*certmagic.Config, error) { return config, nil },
		RenewCheckInterval: renewalPause,
		Logger:             silent,
	})
	config = certmagic.New(cache, certmagic.Config{
		Storage: storage,
		Logger:  silent,
		OCSP:    certmagic.OCSPConfig{DisableStapling: true},
		OnEvent: func(_ context.Context, event string, data map[string]any) error {
			host, _ := data["identifier"].(string)
			err, _ := data["error"].(error)
			if event == "cert_obtained" || event == "cert_failed" {
				started.note(host, err)
			}
			return nil
		},
	})
	issuer := certmagic.ACMEIssuer{
		CA:                      from.Directory,
		Email:                   from.Email,
		Agreed:                  true,
		DisableTLSALPNChallenge: true,
		ListenHost:              "127.0.0.1",
		AltHTTPPort:             challengePort,
		Logger:                  silent,
	}
	if from.Root != "" {
		issuer.TrustedRoots = x509.NewCertPool()
		issuer.TrustedRoots.AppendCertsFromPEM([]byte(from.Root))
	}
	ordering := certmagic.NewACMEIssuer(config, issuer)
	config.Issuers = []certmagic.Issuer{ordering}
	// CertMagic repeats a failed order at the authority's server for tests first.
	answering := certmagic.New(cache, certmagic.Config{Storage: storage, Logger: silent, Issuers: []certmagic.Issuer{
		&certmagic.ACMEIssuer{CA: ordering.CA}, &certmagic.ACMEIssuer{CA: ordering.TestCA},
	}})
	stopAnswers := answerFor(certmagic.NewACMEIssuer(answering, issuer))
	started.end = func() {
		end()
		stopAnswers()
		// It waits for answers of the authority, for which a reload has no time.
		go cache.Stop()
	}
	for _, host := range started.hosts {
		go started.order(running, config, host)
	}
	return started
}

// order has a certificate issued, and renewed from then on. CertMagic gives up after 30 days, when the server refuses for good,
// and when it cannot write.
func (i *issuance) order(running context.Context, config *certmagic.Config, host string) {
	for {
		err := config.ObtainCertAsync(running, host)
		if err == nil || running.Err() != nil {
			break
		}
		i.note(host, err)
		pause := renewalPause
		if errors.As(err, new(certmagic.ErrNoRetry)) {
			pause = orderPause
		}
		select {
		case <-time.After(pause):
		case <-running.Done():
		}
	}
	// It returns at once, and without an error.
	_ = config.ManageAsync(running, []string{host})
}

// answerFor answers the ACME server for all balancers: it may ask another one than that which has ordered. They share the
// storage, where CertMagic finds the answer.
func answerFor(ordering *certmagic.ACMEIssuer) (end func()) {
	listener, err := net.Listen("tcp", net.JoinHostPort(ordering.ListenHost, strconv.Itoa(ordering.AltHTTPPort)))
	if err != nil {
		log.Print(err)
		return func() {}
	}
	server := &http.Server{Handler: ordering.HTTPChallengeHandler(http.NotFoundHandler())}
	go func() { _ = server.Serve(listener) }()
	return func() { server.Close() }
}

// become returns the issuance for another configuration.
func (i *issuance) become(next authority) *issuance {
	if reflect.DeepEqual(next, i.from) && slices.Equal(next.hosts(), i.hosts) {
		return i
	}
	i.end()
	return startIssuance(next)
}

// retryIfDue returns an issuance that orders again at once, if orders have failed for long or the user has asked for it.
func (i *issuance) retryIfDue() *issuance {
	isAsked := os.Remove(retryFile) == nil
	faults := maps.Collect(i.faults.Range)
	if len(faults) == 0 || !isAsked && time.Since(i.began) < backoffLimit {
		return i
	}
	i.end()
	next := startIssuance(i.from)
	// They stand until an order says otherwise.
	for host, fault := range faults {
		next.faults.LoadOrStore(host, fault)
	}
	return next
}

// note keeps what the server has said, or else what went wrong before.
func (i *issuance) note(host string, err error) {
	if err == nil {
		i.faults.Delete(host)
		log.Printf("%s has a new certificate", host)
		return
	}
	fault := err.Error()
	var problem acme.Problem
	if errors.As(err, &problem) && problem.Detail != "" {
		fault = problem.Detail
	}
	i.faults.Store(host, fault)
	log.Printf("%s gets no certificate: %s", host, fault)
}

// follow lets HAProxy serve what is new, and reports what it serves.
func (i *issuance) follow() {
	reports := []certificateReport{}
	if own, err := tls.LoadX509KeyPair(ownCertificate, ownCertificate); err == nil {
		for _, host := range own.Leaf.DNSNames {
			reports = append(reports, certificateReport{Host: host, From: own.Leaf.NotBefore, Until: own.Leaf.NotAfter})
		}
	}
	for _, host := range i.hosts {
		report := certificateReport{Host: host}
		isNew, err := i.from.serve(host)
		if isNew {
			// Another balancer may have ordered it.
			i.faults.Delete(host)
		}
		if fault, isKnown := i.faults.Load(host); isKnown {
			report.Fault = fault.(string)
		}
		if err != nil {
			report.Fault = err.Error()
		}
		if served, err := tls.LoadX509KeyPair(servedFile(host), servedFile(host)); err == nil {
			report.From, report.Until = served.Leaf.NotBefore, served.Leaf.NotAfter
		}
		reports = append(reports, report)
	}
	text, err := json.Marshal(reports)
	if err == nil && string(text) != i.report {
		i.report = string(text)
		err = writeWhole(reportFile, i.report)
	}
	if err != nil {
		log.Print(err)
	}
}
