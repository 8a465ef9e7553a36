package extensions

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/cmd/callboard/internal/testing/commandtest"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"
)

// natsSite is a directory in which a test runs commands against its own NATS servers.
type natsSite struct {
	*testing.T
	ctx context.Context
	dir string
}

func newNATSSite(t *testing.T) natsSite {
	if testing.Short() {
		t.Skip("-short")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return natsSite{t, ctx, t.TempDir()}
}

func (s natsSite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s natsSite) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	s.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s natsSite) server(settings string) *natstest.Server {
	return natstest.For(s, 1, "--config", s.write("nats.conf", "debug: false\n"+settings))[0]
}

func (s natsSite) command(line string) *exec.Cmd {
	c := exec.CommandContext(s.ctx, "callboard", strings.Fields(line)...)
	c.Dir = s.dir
	c.Env = append(os.Environ(), "TMPDIR="+s.dir) // a killed demo leaves its data behind
	return c
}

// start runs a command until the test ends and returns its standard output.
func (s natsSite) start(line string) *bufio.Reader {
	c := s.command(line)
	c.Stderr = s.Output()
	out, err := c.StdoutPipe()
	s.check(err)
	s.check(c.Start())
	s.Cleanup(func() { _ = c.Wait() })
	return bufio.NewReader(out)
}

// demo starts a broker with robots and returns its URL.
func (s natsSite) demo() string {
	address, err := s.start("demo --listen 127.0.0.1:0").ReadString('\n')
	s.check(err)
	return strings.Replace(strings.TrimSpace(address), "http://", "ws://", 1)
}

// silentAddress returns the address of a listener that never answers.
func (s natsSite) silentAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	s.check(err)
	s.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

func (s natsSite) jetStream(c config.NATS) jetstream.JetStream {
	conn, err := natsconn.Connect(s.ctx, c, natsconn.Options{})
	s.check(err)
	s.Cleanup(conn.Close)
	js, err := natsconn.Open(conn, c.Domain)
	s.check(err)
	return js
}

// leaf starts a hub and a leaf node whose own JetStream has no room for anything.
func (s natsSite) leaf() *natstest.Server {
	hub := s.server("")
	address, err := url.Parse(hub.URL())
	s.check(err)
	free, err := net.Listen("tcp", address.Hostname()+":0")
	s.check(err)
	s.check(free.Close())
	hub.Kill()
	s.write("nats.conf", fmt.Sprintf("jetstream {domain: hub}\nleafnodes {listen: %q}", free.Addr()))
	s.check(hub.Start())
	return s.server(fmt.Sprintf("jetstream {domain: edge, max_file_store: 1}\nleafnodes {remotes: [{url: %q}]}", "nats://"+free.Addr().String()))
}

// mutualTLS starts a TLS-first server that requires the certificate cert.pem.
func (s natsSite) mutualTLS() *natstest.Server {
	server := s.server("") // the certificate needs its address
	server.Kill()
	address, err := url.Parse(server.URL())
	s.check(err)
	public, private, err := ed25519.GenerateKey(rand.Reader)
	s.check(err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.ParseIP(address.Hostname())}}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	s.check(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	s.check(err)
	s.write("nats.conf", fmt.Sprintf("tls {cert_file: %q, key_file: %q, ca_file: %[1]q, verify: true, handshake_first: true}",
		s.write("cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}))),
		s.write("key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))))
	s.check(server.Start())
	return server
}

// operator starts a server in operator mode that accepts user.creds.
func (s natsSite) operator() *natstest.Server {
	pair := func(kind nkeys.PrefixByte) (nkeys.KeyPair, string) {
		key, err := nkeys.CreatePair(kind)
		s.check(err)
		public, err := key.PublicKey()
		s.check(err)
		return key, public
	}
	sign := func(claims jwt.Claims, key nkeys.KeyPair) string {
		text, err := claims.Encode(key)
		s.check(err)
		return text
	}
	operator, operatorID := pair(nkeys.PrefixByteOperator)
	account, accountID := pair(nkeys.PrefixByteAccount)
	_, systemID := pair(nkeys.PrefixByteAccount)
	user, userID := pair(nkeys.PrefixByteUser)
	seed, err := user.Seed()
	s.check(err)
	creds, err := jwt.FormatUserConfig(sign(jwt.NewUserClaims(userID), account), seed)
	s.check(err)
	s.write("user.creds", string(creds))
	claims := jwt.NewAccountClaims(accountID)
	claims.Limits.DiskStorage = 40 << 20
	return s.server(fmt.Sprintf("operator: %q\nsystem_account: %s\nresolver: MEMORY\nresolver_preload {%[2]s: %q, %s: %q}",
		sign(jwt.NewOperatorClaims(operatorID), operator), systemID, sign(jwt.NewAccountClaims(systemID), operator), accountID, sign(claims, operator)))
}

// TestNATSDeployments runs the store, a fleet and the relay against each kind of server.
func TestNATSDeployments(t *testing.T) {
	with := func(settings string) func(natsSite) *natstest.Server {
		return func(s natsSite) *natstest.Server { return s.server(settings) }
	}
	for _, c := range []struct {
		name        string
		server      func(natsSite) *natstest.Server
		keys, flags string
		relayBytes  int64
	}{
		{"token and small server", with("authorization {token: sesame}\njetstream {max_file_store: 100MB}"), "token_file = 'secret'", "--nats-token-file secret", 64 << 20},
		{"creds", natsSite.operator, "credentials_file = 'user.creds'", "--nats-credentials user.creds", 10 << 20},
		{"TLS", natsSite.mutualTLS, "tls = {ca_file = 'cert.pem', cert_file = 'cert.pem', key_file = 'key.pem', handshake_first = true}",
			"--nats-ca cert.pem --nats-cert cert.pem --nats-key key.pem --nats-tls-first --max-bytes 2MB", 2e6},
		{"leaf", natsSite.leaf, "domain = 'hub'", "--nats-domain hub --max-bytes 2MB", 2e6},
		{"max_bytes_required", with("accounts {A {jetstream {max_file: 12MB, max_bytes_required: true}, users: [{user: me, password: sesame}]}}"),
			"user = 'me'\npassword_file = 'secret'\nmax_bytes = '2MB'", "--nats-user me --nats-password-file secret", 3 << 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newNATSSite(t)
			s.write("secret", "sesame\n")
			address := c.server(s).URL()
			flags := " --nats " + address + " " + c.flags
			settings, problems := config.Load(s.write("b.toml", fmt.Sprintf("[broker]\nid = 'b1'\n[pool]\nname = 'lab'\n[store]\nnats = [%q]\n%s\n", address, c.keys)), nil)
			s.check(problems.Err())
			if out, err := s.command("pool add r0=" + s.silentAddress() + " --name lab" + flags).CombinedOutput(); err != nil {
				t.Fatalf("pool add: %v: %s", err, out)
			}
			s.start("serve --config b.toml --listen 127.0.0.1:0 --data data --log-level warn")
			s.start("relay true --min-interval 1 --client alarms --broker " + s.demo() + flags)
			js := s.jetStream(settings.Store.NATS)
			var stream jetstream.Stream
			for _, name := range []string{"callboard-b1", "callboard-relay-alarms"} {
				commandtest.WaitFor(s.ctx, t, "messages in "+name, func() bool {
					stream, _ = natsconn.Look(s.ctx, js, name)
					return stream != nil && stream.CachedInfo().State.Msgs > 0
				})
			}
			if got := stream.CachedInfo().Config.MaxBytes; got != c.relayBytes {
				t.Errorf("the relay's stream is limited to %d bytes, want %d", got, c.relayBytes)
			}
			snapshots, err := js.ObjectStore(s.ctx, "callboard-b1-snapshots")
			s.check(err)
			_, err = snapshots.PutString(s.ctx, "probe", "state")
			s.check(err)
			if got, err := snapshots.GetString(s.ctx, "probe"); got != "state" {
				t.Errorf("reading a snapshot: %q, %v", got, err)
			}
			commandtest.WaitFor(s.ctx, t, "b1 claims r0", func() bool {
				out, _ := s.command("pool list --config b.toml").Output()
				return strings.Contains(string(out), "b1\tclaimed")
			})
		})
	}
}

func TestRelayRefusals(t *testing.T) {
	s := newNATSSite(t)
	address := strings.TrimPrefix(s.server("authorization {token: sesame}").URL(), "nats://")
	good := "nats://sesame@" + address
	js := s.jetStream(config.NATS{Servers: []string{good}})
	for _, c := range []jetstream.StreamConfig{
		{Name: "work", Retention: jetstream.WorkQueuePolicy},
		{Name: "interest", Retention: jetstream.InterestPolicy},
		{Name: "wide", Subjects: []string{"callboard.>"}},
	} {
		_, err := js.CreateStream(s.ctx, c)
		s.check(err)
	}
	for flags, want := range map[string]string{
		good + " --stream work --subject work":                "WorkQueue retention",
		good + " --stream interest --subject interest":        "Interest retention",
		good + " --stream wide":                               "overlaps callboard.command.*",
		good + " --subject callboard.{id}.{robot}":            "overlaps callboard.command.*",
		good + " --subject a.request.x --prefix a":            "overlaps a.request.*",
		good + " --subject big --max-bytes 9000TB":            "lower max_bytes",
		good + " --commands --no-commands":                    "cannot be combined",
		good + " --max-bytes 5":                               "at least 1MB",
		good + " --nats-domain a.b":                           "not a valid JetStream domain",
		good + " --nats-cert a.pem":                           "must be used together",
		"nats://me:sesame@" + address:                         "at nats://" + address + ": nats: Authorization",
		"sesame2@" + address + ",nats://me:sesame@" + address: "at " + address + ",nats://" + address + ":",
		"nats://me:sesame%zz@" + address:                      "invalid URL",
	} {
		out, err := s.command("relay true --client c --broker ws://" + s.silentAddress() + " --nats " + flags).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) || strings.Contains(string(out), "sesame") {
			t.Errorf("%s: %v: %s; want %q and no secret", flags, err, out, want)
		}
	}
}
