package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"callboard/player/problem"
	"callboard/player/regular"
)

// NATS says how the servers of NATS are reached. It stands among the keys of the
// tables that need it.
type NATS struct {
	Servers         []string // URLs of servers of one cluster
	CredentialsFile string   // .creds; "": none
	User            string   // "": none
	PasswordFile    string
	Password        string // what the file holds, without blanks around
	TLS             NATSTLS
}

// String lists the servers.
func (n NATS) String() string { return strings.Join(n.Servers, ", ") }

// NATSTLS is the table tls beside these keys: paths of PEM files, "" if not given.
type NATSTLS struct {
	CAFile            string // whom to trust; default the system's
	CertFile, KeyFile string // what this client shows
}

// natsSchemes are those of URLs that nats.go dials.
var natsSchemes = []string{"nats", "tls", "ws", "wss"}

// nats reads the keys of a table that say how NATS is reached.
func (r *reader) nats(t *table, n *NATS) {
	t.texts("nats", &n.Servers)
	t.filePath("credentials_file", &n.CredentialsFile)
	t.text("user", &n.User)
	t.filePath("password_file", &n.PasswordFile)
	if n.PasswordFile != "" {
		n.Password = r.secret(join(t.path, "password_file"), n.PasswordFile, "the password")
	}
	t.sub("tls", func(t *table) {
		t.filePath("ca_file", &n.TLS.CAFile)
		t.filePath("cert_file", &n.TLS.CertFile)
		t.filePath("key_file", &n.TLS.KeyFile)
	})
}

// nats checks those keys of the table called name.
func (k *checks) nats(name string, n NATS) {
	k.each(name+".nats", n.Servers, natsProblem)
	if n.CredentialsFile != "" {
		k.say(name+".credentials_file", exists(n.CredentialsFile))
		if n.User != "" {
			k.say(name+".user", fmt.Sprintf("conflicts with %s.credentials_file; expected only one of them", name))
		}
	}
	switch {
	case n.User != "" && n.PasswordFile == "" && n.Password == "":
		k.say(name+".user", fmt.Sprintf("is set without its password; expected %s.password_file too", name))
	case n.User == "" && n.PasswordFile != "":
		k.say(name+".password_file", fmt.Sprintf("is set without its user; expected %s.user too", name))
	}
	t := n.TLS
	if t.CAFile != "" {
		k.say(name+".tls.ca_file", certificatesProblem(t.CAFile))
	}
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		k.say(name+".tls.cert_file", fmt.Sprintf("is set without its key; expected %s.tls.key_file too", name))
	case t.CertFile == "" && t.KeyFile != "":
		k.say(name+".tls.key_file", fmt.Sprintf("is set without its certificate; expected %s.tls.cert_file too", name))
	case t.CertFile != "":
		if _, err := regular.KeyPair(t.CertFile, t.KeyFile); err != nil {
			k.say(name+".tls.cert_file", fmt.Sprintf("cannot be used with its key: %v; expected PEM files that belong together", err))
		}
	}
}

// natsProblem returns what is wrong with the address of a NATS server.
func natsProblem(text string) string {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || !slices.Contains(natsSchemes, u.Scheme) || strings.Trim(u.Path, "/") != "":
		return fmt.Sprintf("%q is not an address of a NATS server; expected nats://HOST:PORT, or tls://HOST:PORT", problem.Short(text))
	case u.User != nil:
		return "contains a user name, but credentials do not belong in this file; expected the keys user and password_file, or credentials_file"
	}
	return ""
}
