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
	// A volume that only the balancers mount, with the ACME account and all issued certificates.
	certificateFolder = "/var/lib/certificates"
	// HAProxy serves each file in this folder, which is private to this container.
	servedFolder = "/tmp/served"
	// Lists the hosts without a certificate, which HAProxy does not redirect to HTTPS.
	pendingFile = "/tmp/pending"
)

// An authority is an ACME server and the hosts to order certificates for. ACME is disabled if Email is empty.
type authority struct {
	Email     string `json:"email"`
	Directory string `json:"directory"`
	// The root of the server's own certificate, in PEM. Empty if that root is publicly trusted.
	Root  string   `json:"root"`
	Hosts []string `json:"hosts"`
}

var storage = newSharedStorage(certificateFolder)

// ownCertificatePath returns the file with the user's own certificate and private key. It is empty if they are no longer
// configured.
func ownCertificatePath() string {
	return path.Join(path.Dir(configPath()), "balancer.pem")
}

func loadOwnCertificate() (tls.Certificate, error) {
	file := ownCertificatePath()
	return tls.LoadX509KeyPair(file, file)
}

// hosts returns the hosts that the user's own certificate does not cover.
func (a authority) hosts() []string {
	own, err := loadOwnCertificate()
	return slices.DeleteFunc(slices.Clone(a.Hosts), func(host string) bool {
		return err == nil && own.Leaf.VerifyHostname(host) == nil
	})
}

// issued returns a host's certificate and private key in PEM, or fs.ErrNotExist. Until this authority has issued one,
// it returns the certificate from a previous authority that expires last.
func (a authority) issued(host string) ([]byte, error) {
	text, err := issuedBy((&certmagic.ACMEIssuer{CA: a.Directory}).IssuerKey(), host)
	if !errors.Is(err, fs.ErrNotExist) {
		return text, err
	}
	// The folder does not exist before the first certificate.
	issuers, _ := storage.List(context.Background(), certmagic.StorageKeys.CertsPrefix(""), false)
	latestExpiry := time.Now()
	for _, issuer := range issuers {
		other, _ := issuedBy(path.Base(issuer), host)
		if parsed, parseErr := tls.X509KeyPair(other, other); parseErr == nil && parsed.Leaf.NotAfter.After(latestExpiry) {
			text, err, latestExpiry = other, nil, parsed.Leaf.NotAfter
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

// withoutEmptyLines prepares a payload for HAProxy's runtime API, where an empty line ends the command. Let's Encrypt
// separates the certificates of a chain with empty lines.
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

// serve loads a newly issued certificate into HAProxy without closing connections, and reports whether there was one.
func (a authority) serve(host string) (isNew bool, err error) {
	path := servedFile(host)
	text, err := a.issued(host)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if served, _ := os.ReadFile(path); err != nil || bytes.Equal(text, served) {
		return false, err
	}
	// Only the commit is checked: the other commands fail harmlessly when a certificate is renewed.
	for _, command := range []string{
		"new ssl cert " + path,
		fmt.Sprintf("set ssl cert %s <<\n%s", path, text),
		"commit ssl cert " + path,
		fmt.Sprintf("add ssl crt-list %s %s", servedFolder, path),
		fmt.Sprintf("del acl %s %s", pendingFile, host),
	} {
		output, err := current.run(command)
		if err != nil {
			return false, err
		}
		if strings.HasPrefix(command, "commit") && !strings.Contains(output, "Success") {
			return false, errors.New(output)
		}
	}
	return true, os.WriteFile(path, text, 0o600)
}
