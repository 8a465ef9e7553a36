package natsconn

import (
	"crypto/tls"
	"crypto/x509"

	"callboard/bridge/config"
	"callboard/internal/safefile"

	"github.com/nats-io/nats.go"
)

// credentials returns the options for authentication and TLS. Files are read for
// each connection attempt, so they can be rotated while the program runs.
func credentials(c config.NATS) (all []nats.Option) {
	if c.CredentialsFile != "" {
		file := credentialsFile(c.CredentialsFile)
		all = append(all, nats.UserJWT(file.jwt, file.sign))
	}
	if c.User != "" {
		all = append(all, nats.UserInfo(c.User, c.Password))
	}
	if c.Token != "" {
		all = append(all, nats.Token(c.Token))
	}
	if c.TLS.HandshakeFirst {
		all = append(all, nats.TLSHandshakeFirst())
	}
	var roots nats.RootCAsHandler
	if c.TLS.CAFile != "" {
		roots = func() (*x509.CertPool, error) { return safefile.CertPool(c.TLS.CAFile) }
	}
	var own nats.TLSCertHandler
	if c.TLS.CertFile != "" {
		own = func() (tls.Certificate, error) { return safefile.KeyPair(c.TLS.CertFile, c.TLS.KeyFile) }
	}
	if own != nil || roots != nil {
		all = append(all, nats.ClientTLSConfig(own, roots))
	}
	return all
}

// credentialsFile is the path of a NATS .creds file, in UTF-8 or UTF-16.
type credentialsFile string

func (f credentialsFile) load() (o nats.Options, err error) {
	text, err := safefile.ReadNamedText(string(f), safefile.MaxPEM)
	if err == nil {
		err = nats.UserCredentialBytes(text)(&o)
	}
	return o, err
}

func (f credentialsFile) jwt() (string, error) {
	o, err := f.load()
	if err != nil {
		return "", err
	}
	return o.UserJWT()
}

func (f credentialsFile) sign(nonce []byte) ([]byte, error) {
	o, err := f.load()
	if err != nil {
		return nil, err
	}
	return o.SignatureCB(nonce)
}
