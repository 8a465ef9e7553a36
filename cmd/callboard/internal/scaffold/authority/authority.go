// Package authority issues the certificates of a private broker network.
package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"time"
)

const (
	day               = 24 * time.Hour
	authorityLifetime = 3650 * day
	// BrokerLifetime stays below the 825 days that Apple's systems accept of a server's certificate.
	BrokerLifetime = 820 * day
	// clockTolerance lets a host whose clock is late accept a new certificate.
	clockTolerance = day
)

// Credentials are a certificate and its private key, in PEM.
type Credentials struct {
	Certificate []byte
	Key         []byte
}

// Authority signs the certificates of brokers.
type Authority struct {
	Credentials
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// New creates an authority with a new key.
func New(now time.Time) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("creating the authority's key: %w", err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Callboard brokers"},
		NotBefore:             now.Add(-clockTolerance),
		NotAfter:              now.Add(authorityLifetime),
		KeyUsage:              x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("creating the authority's certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("reading the authority's certificate: %w", err)
	}
	credentials, err := encode(der, key)
	if err != nil {
		return nil, err
	}
	return &Authority{Credentials: credentials, certificate: certificate, key: key}, nil
}

// Issue returns the credentials with which a broker on host serves clients, and accepts and dials links.
func (a *Authority) Issue(now time.Time, broker, host string) (Credentials, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Credentials{}, fmt.Errorf("creating the key of %s: %w", broker, err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: broker},
		NotBefore:             now.Add(-clockTolerance),
		NotAfter:              now.Add(BrokerLifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = []net.IP{ip}
	} else {
		template.DNSNames = []string{host}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return Credentials{}, fmt.Errorf("creating the certificate of %s: %w", broker, err)
	}
	return encode(der, key)
}

func encode(certificateDER []byte, key *ecdsa.PrivateKey) (Credentials, error) {
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Credentials{}, fmt.Errorf("encoding a key: %w", err)
	}
	return Credentials{
		Certificate: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificateDER}),
		Key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, nil
}
