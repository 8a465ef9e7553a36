package regular

import (
	"crypto/x509"
	"fmt"

	"callboard/player/problem"
)

// ReadText is Read for a text file. It converts UTF-16 to UTF-8 and removes a byte
// order mark.
func ReadText(name string, most int64) ([]byte, error) { return decoded(Read(name, most)) }

// ReadNamedText is ReadNamed with the conversions of ReadText.
func ReadNamedText(name string, most int64) ([]byte, error) { return decoded(ReadNamed(name, most)) }

func decoded(data []byte, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	text, _ := problem.DecodeText(data)
	return text, nil
}

// CertPool reads a PEM file of certificates to trust. The file may be a pipe.
func CertPool(name string) (*x509.CertPool, error) {
	pem, err := ReadNamedText(name, MaxPEM)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s holds no PEM certificate", name)
	}
	return pool, nil
}
