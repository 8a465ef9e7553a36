package mainjob

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// datedCertificate writes a certificate that is valid between two offsets from now.
func datedCertificate(t *testing.T, from, to time.Duration) (cert, key string) {
	t.Helper()
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(from), NotAfter: time.Now().Add(to)}
	der, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	cert, key = filepath.Join(t.TempDir(), "b1.crt"), filepath.Join(t.TempDir(), "b1.key")
	for name, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(name, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cert, key
}

func TestCertificateDatesAreChecked(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		valid, key := datedCertificate(t, -time.Hour, time.Hour)
		expired, _ := datedCertificate(t, -2*time.Hour, -time.Hour)
		early, _ := datedCertificate(t, time.Hour, 2*time.Hour)
		both := func(a, b string) string {
			first, _ := os.ReadFile(a)
			second, _ := os.ReadFile(b)
			name := filepath.Join(t.TempDir(), "both.crt")
			if err := os.WriteFile(name, append(first, second...), 0o600); err != nil {
				t.Fatal(err)
			}
			return name
		}
		for _, c := range []struct{ cert, ca, want string }{
			{valid, valid, ""},
			{valid, both(expired, valid), ""},
			{expired, valid, "tls.cert: holds a certificate that expired at"},
			{both(valid, expired), valid, "tls.cert: holds a certificate that expired at"},
			{early, valid, "tls.cert: holds a certificate that is not valid until"},
			{valid, expired, "tls.client_ca: holds a certificate that expired at"},
		} {
			_, problems := config.Parse("b1.toml", "", func(to *config.Config) { to.TLS.Cert, to.TLS.Key, to.TLS.ClientCA = c.cert, key, c.ca })
			got := strings.Join(problems.Lines(true), "\n")
			if problems.Err() != nil || !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want the warning %q", got, c.want)
			}
		}
	})
}

// certificateLog passes on the log lines about certificates.
type certificateLog chan string

func (l certificateLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "certificate") {
		l <- string(line)
	}
	return len(line), nil
}

func TestCertificateDatesAreLogged(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		log := make(certificateLog, 100)
		logged := func(want string) {
			t.Helper()
			select {
			case line := <-log:
				if !strings.Contains(line, want) {
					t.Fatalf("logged %q, want %q", line, want)
				}
			case <-time.After(brokertest.Patience):
				t.Fatalf("%q was not logged", want)
			}
		}
		c := config.Default()
		c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
		c.TLS.Cert, c.TLS.Key = datedCertificate(t, time.Hour, 2*time.Hour)
		c.TLS.ClientCA, _ = datedCertificate(t, -time.Hour, time.Hour)
		b := brokertest.StartAs(t, bridge.Config{Config: c, Logger: slog.New(slog.NewTextHandler(log, nil))})
		logged("tls.cert holds a certificate that is not valid until")
		reload := func(cert, ca time.Duration) {
			t.Helper()
			next := *c
			next.TLS.Cert, _ = datedCertificate(t, -time.Hour, cert)
			next.TLS.ClientCA, _ = datedCertificate(t, -time.Hour, ca)
			if _, err := b.Reload(func() (*config.Config, error) { return &next, nil }); err != nil {
				t.Fatal(err)
			}
		}
		reload(time.Hour, time.Hour)
		logged("valid again")
		reload(time.Hour, 2*time.Second)
		logged("tls.client_ca holds a certificate that expired at")
	})
}
