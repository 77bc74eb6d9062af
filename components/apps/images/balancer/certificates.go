package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"
)

const (
	// The user's own certificate with its private key; empty if it is not used any more.
	ownCertificate = "/etc/serf/config/balancer.pem"
	// A volume that only the balancers have, with the account at the ACME server, and all that it has issued.
	certificateFolder = "/var/lib/certificates"
	// HAProxy serves each file in this folder, which is of this container alone.
	servedFolder = "/tmp/served"
	// Lists the hosts without a certificate for HAProxy, which does not redirect them to HTTPS.
	pendingFile = "/tmp/pending"
)

// An ACME server, and what it is asked for. Without an address for its mails there is none.
type authority struct {
	Email     string `json:"email"`
	Directory string `json:"directory"`
	// Who has signed the server's own certificate, in PEM; empty if everybody knows that.
	Root  string   `json:"root"`
	Hosts []string `json:"hosts"`
}

var storage = &certmagic.FileStorage{Path: certificateFolder}

// hosts returns those of which the user's own certificate is not.
func (a authority) hosts() []string {
	own, err := tls.LoadX509KeyPair(ownCertificate, ownCertificate)
	return slices.DeleteFunc(slices.Clone(a.Hosts), func(host string) bool {
		return err == nil && own.Leaf.VerifyHostname(host) == nil
	})
}

// issued returns a host's certificate with its private key in PEM; fs.ErrNotExist if there is none yet. Until this authority
// has issued one, it returns the longest valid one of those that were configured before.
func (a authority) issued(host string) ([]byte, error) {
	text, err := issuedBy((&certmagic.ACMEIssuer{CA: a.Directory}).IssuerKey(), host)
	if !errors.Is(err, fs.ErrNotExist) {
		return text, err
	}
	// There is no such folder before the first certificate.
	issuers, _ := storage.List(context.Background(), certmagic.StorageKeys.CertsPrefix(""), false)
	until := time.Now()
	for _, issuer := range issuers {
		other, _ := issuedBy(path.Base(issuer), host)
		if parsed, invalid := tls.X509KeyPair(other, other); invalid == nil && parsed.Leaf.NotAfter.After(until) {
			text, err, until = other, nil, parsed.Leaf.NotAfter
		}
	}
	return text, err
}

func issuedBy(issuer, host string) ([]byte, error) {
	certificate, err := storage.Load(context.Background(), certmagic.StorageKeys.SiteCert(issuer, host))
	if err != nil {
		return nil, err
	}
	key, err := storage.Load(context.Background(), certmagic.StorageKeys.SitePrivateKey(issuer, host))
	return withoutEmptyLines(slices.Concat(certificate, key)), err
}

var emptyLines = regexp.MustCompile(`\n\s+`)

// withoutEmptyLines prepares a text for a command of HAProxy, which an empty line ends. Let's Encrypt has one between the
// certificates of a chain.
func withoutEmptyLines(text []byte) []byte {
	return emptyLines.ReplaceAll(text, []byte("\n"))
}

func servedFile(host string) string {
	return servedFolder + "/" + host + ".pem"
}

// write writes the files that HAProxy reads when it starts.
func (a authority) write() error {
	if err := errors.Join(os.RemoveAll(servedFolder), os.MkdirAll(servedFolder, 0o700)); err != nil {
		return err
	}
	var pending strings.Builder
	for _, host := range a.hosts() {
		text, err := a.issued(host)
		if errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintln(&pending, host)
			continue
		}
		if err := errors.Join(err, os.WriteFile(servedFile(host), text, 0o600)); err != nil {
			return err
		}
	}
	return os.WriteFile(pendingFile, []byte(pending.String()), 0o600)
}

// serve gives HAProxy a certificate that has been issued since, for new connections. It closes none. It returns whether there
// was one.
func (a authority) serve(host string) (isNew bool, err error) {
	path := servedFile(host)
	text, err := a.issued(host)
	if served, _ := os.ReadFile(path); errors.Is(err, fs.ErrNotExist) || bytes.Equal(text, served) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	// Only the last one has to succeed: the others refuse what is there already.
	for _, command := range []string{
		"new ssl cert " + path,
		fmt.Sprintf("set ssl cert %s <<\n%s", path, text),
		"commit ssl cert " + path,
		fmt.Sprintf("add ssl crt-list %s %s", servedFolder, path),
		fmt.Sprintf("del acl %s %s", pendingFile, host),
	} {
		said, err := current.ask(command)
		if err != nil {
			return false, err
		}
		if strings.HasPrefix(command, "commit") && !strings.Contains(said, "Success") {
			return false, errors.New(said)
		}
	}
	return true, os.WriteFile(path, text, 0o600)
}
