package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log"
	"maps"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"

	"serf-member/internal/wait"
)

const (
	// The port of the HTTP-01 challenge handler. HAProxy forwards the ACME server's requests to it.
	challengePort = 8406
	// How often to check for renewals. They are due with a third of the lifetime left, or when the ACME server says so.
	renewalInterval = time.Minute
	// The delay before retrying an order that failed permanently.
	refusedOrderDelay = time.Hour
	// CertMagic's backoff between failed orders grows to six hours. It is reset after this long.
	backoffLimit = time.Hour
)

type certificateReport struct {
	Host string `json:"host"`
	// Both are zero if there is no certificate.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Why the last order failed. Empty if it did not.
	Failure string `json:"fault"`
}

// An issuance orders and renews certificates in the background.
type issuance struct {
	ca        authority
	hosts     []string
	stop      func()
	startedAt time.Time
	failures  sync.Map
}

// startIssuance requires a running HAProxy, which forwards the ACME server's challenges.
func startIssuance(ca authority) *issuance {
	ctx, cancel := context.WithCancel(context.Background())
	started := &issuance{ca: ca, hosts: ca.hosts(), stop: cancel, startedAt: time.Now()}
	if len(started.hosts) == 0 {
		return started
	}
	// CertMagic would log dozens of lines for each order.
	silent := zap.NewNop()
	var config *certmagic.Config
	cache := certmagic.NewCache(certmagic.CacheOptions{
		GetConfigForCert:   func(certmagic.Certificate) (*certmagic.Config, error) { return config, nil },
		RenewCheckInterval: renewalInterval,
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
				started.recordResult(host, err)
			}
			return nil
		},
	})
	issuer := certmagic.ACMEIssuer{
		CA:                      ca.Directory,
		Email:                   ca.Email,
		Agreed:                  true,
		DisableTLSALPNChallenge: true,
		ListenHost:              "127.0.0.1",
		AltHTTPPort:             challengePort,
		Logger:                  silent,
	}
	if ca.Root != "" {
		issuer.TrustedRoots = x509.NewCertPool()
		issuer.TrustedRoots.AppendCertsFromPEM([]byte(ca.Root))
	}
	orderIssuer := certmagic.NewACMEIssuer(config, issuer)
	config.Issuers = []certmagic.Issuer{orderIssuer}
	// CertMagic retries a failed order at the authority's staging server first.
	challengeConfig := certmagic.New(cache, certmagic.Config{Storage: storage, Logger: silent, Issuers: []certmagic.Issuer{
		&certmagic.ACMEIssuer{CA: orderIssuer.CA}, &certmagic.ACMEIssuer{CA: orderIssuer.TestCA},
	}})
	stopChallenges := serveChallenges(certmagic.NewACMEIssuer(challengeConfig, issuer))
	started.stop = func() {
		cancel()
		stopChallenges()
		// Stop waits for responses from the authority, which must not delay a reload.
		go cache.Stop()
	}
	for _, host := range started.hosts {
		go started.order(ctx, config, host)
	}
	return started
}

// order obtains a certificate and keeps it renewed. It retries where CertMagic gives up: after 30 days, on a permanent
// error, and when the storage is not writable.
func (i *issuance) order(ctx context.Context, config *certmagic.Config, host string) {
	for {
		err := config.ObtainCertAsync(ctx, host)
		if err == nil || ctx.Err() != nil {
			break
		}
		i.recordResult(host, err)
		delay := renewalInterval
		if errors.As(err, new(certmagic.ErrNoRetry)) {
			delay = refusedOrderDelay
		}
		wait.ClosesWithin(ctx.Done(), delay)
	}
	// ManageAsync returns immediately and never fails.
	_ = config.ManageAsync(ctx, []string{host})
}

// serveChallenges responds to challenges for all balancers, since the ACME server may reach one that did not place the
// order. CertMagic finds the response in their shared storage.
func serveChallenges(orderIssuer *certmagic.ACMEIssuer) (stop func()) {
	listener, err := net.Listen("tcp", net.JoinHostPort(orderIssuer.ListenHost, strconv.Itoa(orderIssuer.AltHTTPPort)))
	if err != nil {
		log.Print(err)
		return func() {}
	}
	server := &http.Server{Handler: orderIssuer.HTTPChallengeHandler(http.NotFoundHandler())}
	go func() { _ = server.Serve(listener) }()
	return func() { server.Close() }
}

// withAuthority returns the issuance for the next configuration, which is this one if nothing has changed.
func (i *issuance) withAuthority(next authority) *issuance {
	if reflect.DeepEqual(next, i.ca) && slices.Equal(next.hosts(), i.hosts) {
		return i
	}
	i.stop()
	return startIssuance(next)
}

// retryFailed restarts the issuance, and so resets the backoff, if any order has failed.
func (i *issuance) retryFailed() *issuance {
	failures := maps.Collect(i.failures.Range)
	if len(failures) == 0 {
		return i
	}
	i.stop()
	next := startIssuance(i.ca)
	// The errors stay visible until an order has a new result.
	for host, failure := range failures {
		next.failures.LoadOrStore(host, failure)
	}
	return next
}

// recordResult logs an order's result. For an error, it prefers the ACME server's own explanation.
func (i *issuance) recordResult(host string, err error) {
	if err == nil {
		i.failures.Delete(host)
		log.Printf("%s has a new certificate", host)
		return
	}
	failure := err.Error()
	if problem, _ := errors.AsType[acme.Problem](err); problem.Detail != "" {
		failure = problem.Detail
	}
	i.failures.Store(host, failure)
	log.Printf("no certificate for %s: %s", host, failure)
}

// sync loads new certificates into HAProxy, and reports all certificates.
func (i *issuance) sync() []certificateReport {
	reports := []certificateReport{}
	if own, err := loadOwnCertificate(); err == nil {
		for _, host := range own.Leaf.DNSNames {
			reports = append(reports, certificateReport{Host: host, From: own.Leaf.NotBefore, Until: own.Leaf.NotAfter})
		}
	}
	for _, host := range i.hosts {
		report := certificateReport{Host: host}
		isNew, err := i.ca.serve(host)
		if isNew {
			// Another balancer may have ordered it.
			i.failures.Delete(host)
		}
		if failure, isKnown := i.failures.Load(host); isKnown {
			report.Failure = failure.(string)
		}
		if err != nil {
			report.Failure = err.Error()
		}
		if served, err := tls.LoadX509KeyPair(servedFile(host), servedFile(host)); err == nil {
			report.From, report.Until = served.Leaf.NotBefore, served.Leaf.NotAfter
		}
		reports = append(reports, report)
	}
	return reports
}
