// Package certdates finds certificates that have expired or are not valid yet.
package certdates

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"
)

// Set is the certificates of one file. The zero Set has no problem.
type Set struct {
	all   []*x509.Certificate
	trust bool // one valid certificate is enough
}

// Chain returns a certificate chain in DER, all of which must be valid.
// Certificates that do not parse are left for the peer to judge.
func Chain(ders [][]byte) (s Set) {
	for _, der := range ders {
		if c, err := x509.ParseCertificate(der); err == nil {
			s.all = append(s.all, c)
		}
	}
	return s
}

// Authorities returns the trusted certificates of a PEM file. Such files often keep
// retired authorities, so they have a problem only if none is valid.
func Authorities(text []byte) Set {
	var ders [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		ders = append(ders, block.Bytes)
	}
	return Set{all: Chain(ders).all, trust: true}
}

// Problem describes why the set is unusable at a time, or returns "".
func (s Set) Problem(now time.Time) (text string) {
	for _, c := range s.all {
		switch {
		case now.After(c.NotAfter):
			text = fmt.Sprintf("holds a certificate that expired at %s, so TLS handshakes fail; renew it", c.NotAfter.UTC().Format(time.RFC3339))
		case now.Before(c.NotBefore):
			text = fmt.Sprintf("holds a certificate that is not valid until %s, so TLS handshakes fail; check the clock", c.NotBefore.UTC().Format(time.RFC3339))
		case s.trust:
			return ""
		}
	}
	return text
}

// Expiry returns the earliest expiry in the set.
func (s Set) Expiry() (first time.Time) {
	for _, c := range s.all {
		if first.IsZero() || c.NotAfter.Before(first) {
			first = c.NotAfter
		}
	}
	return first
}
