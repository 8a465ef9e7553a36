package netplan

import (
	"crypto/rand"
	"fmt"
	"io/fs"
	"time"

	"callboard/cmd/callboard/internal/scaffold/authority"
)

// The files that belong to the whole network.
const (
	TokenFile        = "clients.token"
	AuthorityFile    = "brokers.crt"
	AuthorityKeyFile = "brokers.key"
)

const (
	public  = 0o644
	private = 0o600
)

// File is a file in the network's folder.
type File struct {
	Name    string
	Content []byte
	Mode    fs.FileMode
}

// Files generates the configurations, with a new token and certificates if the network needs them.
func (n *Network) Files(now time.Time) ([]File, error) {
	var files []File
	for _, broker := range n.Brokers {
		files = append(files, File{broker.ID + ".toml", n.configuration(broker), public})
	}
	if n.HasToken {
		files = append(files, File{TokenFile, []byte(rand.Text() + "\n"), private})
	}
	if !n.HasTLS {
		return files, nil
	}
	issuer, err := authority.New(now)
	if err != nil {
		return nil, err
	}
	files = append(files, File{AuthorityFile, issuer.Certificate, public})
	files = append(files, File{AuthorityKeyFile, issuer.Key, private})
	for _, broker := range n.Brokers {
		credentials, err := issuer.Issue(now, broker.ID, broker.Host)
		if err != nil {
			return nil, err
		}
		files = append(files, File{broker.ID + ".crt", credentials.Certificate, public})
		files = append(files, File{broker.ID + ".key", credentials.Key, private})
	}
	return files, nil
}

const brokerTable = `# Broker configuration. Run it with: callboard serve --config %[1]s.toml

[broker]
id = "%[1]s"
data = "%[1]s-data"   # durable state; relative to this file
listen = %[2]q   # for clients and the web UI
`

const tlsTable = `
[tls]
cert = "%[1]s.crt"
key = "%[1]s.key"
client_ca = %[2]q   # only brokers with a certificate from this authority may link
`

const tokenTable = `
[[token]]   # grants full access; the same on every broker, so that clients can move
name = "everyone"
secret_file = %q
`

const registryTable = `
[registry]
mode = "every"   # each broker knows all robots and clients, so any broker may fail
`

const neighbourTable = `
[[neighbour]]
id = %q
address = %q
`

func (n *Network) configuration(broker Broker) []byte {
	text := fmt.Appendf(nil, brokerTable, broker.ID, broker.listen)
	isLinked := len(n.Brokers) > 1
	if isLinked {
		text = fmt.Appendf(text, "links = %q    # for the other brokers\n", broker.linkListen)
	}
	if n.HasTLS {
		text = fmt.Appendf(text, "url = %q\n", broker.URL)
		text = fmt.Appendf(text, tlsTable, broker.ID, AuthorityFile)
	}
	if n.HasToken {
		text = fmt.Appendf(text, tokenTable, TokenFile)
	}
	if isLinked {
		text = append(text, registryTable...)
	}
	for _, other := range n.Brokers {
		if other.ID != broker.ID {
			text = fmt.Appendf(text, neighbourTable, other.ID, other.linkAddress)
		}
	}
	return append(text, broker.Sources...)
}
