package safefile

import (
	"crypto/x509"
	"fmt"

	"callboard/internal/charset"
)

// ReadText is Read for a text file, which it converts to UTF-8 with charset.Decode.
func ReadText(name string, most int64) ([]byte, error) { return readText(Read, name, most) }

// ReadNamedText is ReadNamed with the conversion of ReadText.
func ReadNamedText(name string, most int64) ([]byte, error) { return readText(ReadNamed, name, most) }

func readText(readFile func(string, int64) ([]byte, error), name string, most int64) ([]byte, error) {
	data, err := readFile(name, most)
	if err != nil {
		return nil, err
	}
	text, invalid := charset.Decode(name, data)
	if invalid != nil {
		return nil, invalid
	}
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
