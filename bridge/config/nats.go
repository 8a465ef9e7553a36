package config

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"callboard/internal/problem"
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
	TokenFile       string
	Token           string // the contents of TokenFile, trimmed
	Domain          string // JetStream domain; default: that of the connected server
	MaxBytes        int64  // size limit of a newly created stream or fleet bucket; 0: the default
}

// String lists the servers without any credentials in their URLs.
func (n NATS) String() string {
	var shown []string
	for _, list := range n.Servers {
		shown = append(shown, withoutCredentials(list))
	}
	return strings.Join(shown, ", ")
}

var urlScheme = regexp.MustCompile(`(^|,)\s*[a-z]+://`)

// withoutCredentials removes the user information from comma-separated URLs. It does
// not parse them, because unescaped passwords are what usually makes a URL invalid.
func withoutCredentials(list string) string {
	schemes := append([]string{""}, urlScheme.FindAllString(list, -1)...)
	var b strings.Builder
	for i, rest := range urlScheme.Split(list, -1) {
		b.WriteString(schemes[i] + rest[strings.LastIndexByte(rest, '@')+1:])
	}
	return b.String()
}

// NATSDomainProblem describes what is wrong with a JetStream domain, or returns "".
func NATSDomainProblem(domain string) string {
	if strings.ContainsAny(domain, ".*> \t\r\n\f") {
		return fmt.Sprintf("%q is not a valid JetStream domain; expected a name without spaces, dots, * and >", problem.Short(domain))
	}
	return ""
}

// NATSMaxBytesProblem describes what is wrong with a stream's size limit, or returns "".
func NATSMaxBytesProblem(limit int64) string {
	if limit != 0 && limit < 1e6 {
		return fmt.Sprintf("is %d bytes; expected at least 1MB", limit)
	}
	return ""
}

// NATSTLS is the table tls beside these keys: paths of PEM files, "" if not given.
type NATSTLS struct {
	CAFile            string // whom to trust; default the system's
	CertFile, KeyFile string // what this client shows
	HandshakeFirst    bool   // start TLS before the server sends its greeting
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
	t.filePath("token_file", &n.TokenFile)
	if n.TokenFile != "" {
		n.Token = r.secret(join(t.path, "token_file"), n.TokenFile, "the token")
	}
	t.text("domain", &n.Domain)
	t.size("max_bytes", &n.MaxBytes)
	t.sub("tls", func(t *table) {
		t.boolean("handshake_first", &n.TLS.HandshakeFirst)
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
	if n.TokenFile != "" && n.User != "" {
		k.say(name+".token_file", fmt.Sprintf("conflicts with %s.user; expected only one of them", name))
	}
	k.say(name+".domain", NATSDomainProblem(n.Domain))
	k.say(name+".max_bytes", NATSMaxBytesProblem(n.MaxBytes))
	t := n.TLS
	if t.CAFile != "" {
		k.authorities(name+".tls.ca_file", t.CAFile)
	}
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		k.say(name+".tls.cert_file", fmt.Sprintf("is set without its key; expected %s.tls.key_file too", name))
	case t.CertFile == "" && t.KeyFile != "":
		k.say(name+".tls.key_file", fmt.Sprintf("is set without its certificate; expected %s.tls.cert_file too", name))
	case t.CertFile != "":
		k.keyPair(name+".tls.cert_file", t.CertFile, t.KeyFile)
	}
}

// natsProblem returns what is wrong with the address of a NATS server.
func natsProblem(text string) string {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || !slices.Contains(natsSchemes, u.Scheme) || strings.Trim(u.Path, "/") != "":
		return fmt.Sprintf("%q is not an address of a NATS server; expected nats://HOST:PORT, or tls://HOST:PORT", problem.Short(withoutCredentials(text)))
	case u.User != nil:
		return "contains a user name, but credentials do not belong in this file; expected the keys user and password_file, token_file, or credentials_file"
	}
	return ""
}
