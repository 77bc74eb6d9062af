package main

import (
	"os"
	"testing"

	"github.com/caddyserver/certmagic"
)

func TestAnUnreadableCertificateIsAnErrorBeforeOneIsServed(t *testing.T) {
	previous := storage
	defer func() { storage = previous }()
	storage = newSharedStorage(t.TempDir())
	const host, directory = "shop.example", "https://acme.example/directory"
	issuer := (&certmagic.ACMEIssuer{CA: directory}).IssuerKey()
	// Not even root can read a folder as a file.
	if err := os.MkdirAll(storage.Filename(certmagic.StorageKeys.SiteCert(issuer, host)), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := (authority{Directory: directory}).serve(host); err == nil {
		t.Fatal("serve reports no error")
	}
}
