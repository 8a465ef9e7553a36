//go:build unix

package commandtest

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

func NATSFor(t *testing.T, servers int) natstest.Servers {
	if testing.Short() {
		t.Skip("-short")
	}
	return natstest.For(t, servers)
}

// ReloadRig runs callboard commands on the rig, with their files in a temporary directory.
type ReloadRig struct {
	*testing.T
	Dir string
}

func NewReloadRig(t *testing.T) *ReloadRig { return &ReloadRig{t, t.TempDir()} }

func (r *ReloadRig) Must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *ReloadRig) WriteFile(name, text string) {
	r.Must(os.WriteFile(filepath.Join(r.Dir, name), []byte(text), 0o600))
}

func (r *ReloadRig) Address() string { return rig.Of(r).FreeAddress() }

// Token writes a secret file and returns its table. The secret is the name.
func (r *ReloadRig) Token(name string) string {
	r.WriteFile(name, name)
	return fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %[1]q\n", name)
}

// LineLog collects the output of a process or a connection.
type LineLog struct {
	t    *testing.T
	mu   sync.Mutex
	Text []byte
}

func (l *LineLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Text = append(l.Text, b...)
	return len(b), nil
}

func (l *LineLog) Find(pattern string) [][][]byte { return l.matches(regexp.MustCompile(pattern)) }

func (l *LineLog) matches(re *regexp.Regexp) [][][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return re.FindAllSubmatch(l.Text, -1)
}

// Await waits for the n-th match of a pattern and returns its last group.
func (l *LineLog) Await(n int, pattern string) string {
	l.t.Helper()
	re := regexp.MustCompile(pattern)
	Until(l.t, fmt.Sprintf("match %d of %s", n, pattern), func() bool { return len(l.matches(re)) >= n })
	groups := l.Find(pattern)[n-1]
	return string(groups[len(groups)-1])
}

func (l *LineLog) Lacks(pattern string) {
	l.t.Helper()
	if found := l.Find(pattern); found != nil {
		l.t.Fatalf("unexpected %s", found[0][0])
	}
}

func (r *ReloadRig) NewLog(name string) *LineLog {
	l := &LineLog{t: r.T}
	r.Cleanup(func() {
		if r.Failed() {
			r.Logf("%s:\n%s", name, l.Text[max(0, len(l.Text)-2000):])
		}
	})
	return l
}

// Players simulates the robots r0, r1 and r2, and returns their [[player]] tables.
func (r *ReloadRig) Players() (tables []string) {
	world, err := filepath.Abs("../../../../../worlds/cave.world")
	r.Must(err)
	_, log := r.Start("sim", world, "--listen", "127.0.0.1:0")
	for i := range 3 {
		tables = append(tables, fmt.Sprintf("[[player]]\nrobot = \"r%d\"\naddress = %q\n", i, log.Await(i+1, `player://(\S+) `)))
	}
	return tables
}

// Reloadable is a serve process. Its configuration continues the [broker] table.
type Reloadable struct {
	*ReloadRig
	*LineLog
	Process         RunningCommand
	File, head, URL string
}

func (r *ReloadRig) Serve(id, listen, configuration string) *Reloadable {
	b := &Reloadable{ReloadRig: r, File: listen + ".toml"}
	b.head = fmt.Sprintf("[beacon]\nannounce = false\n[broker]\nid = %q\nlisten = %q\ndata = %[2]q\n", id, listen)
	r.WriteFile(b.File, b.head+configuration)
	b.Process, b.LineLog = r.startWithData(filepath.Join(r.Dir, listen), "serve", "--config", b.File)
	b.URL = b.Await(1, `(?m)^(http\S+)\n`)
	return b
}

func (b *Reloadable) HangUp(configuration, want string) {
	b.Helper()
	const outcome = "configuration reloaded|reload failed"
	n := len(b.Find(outcome))
	b.WriteFile(b.File, b.head+configuration)
	b.Must(b.Process.Signal(syscall.SIGHUP))
	if got := b.Await(n+1, outcome); got != want {
		b.Fatalf("got %q, want %q", got, want)
	}
}

func (b *Reloadable) Reload(configuration string) {
	b.Helper()
	b.HangUp(configuration, "configuration reloaded")
}

// Get returns the status and the body, for the token "admin".
func (b *Reloadable) Get(path string) string {
	transport := &http.Transport{DialContext: rig.Of(b.T).DialContext, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := (&http.Client{Transport: transport}).Get(strings.Replace(b.URL, "://", "://:admin@", 1) + path)
	b.Must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	b.Must(err)
	return response.Status + "\n" + string(body)
}

func (b *Reloadable) Shows(path, pattern string, want bool) {
	b.Helper()
	re := regexp.MustCompile(pattern)
	Until(b.T, fmt.Sprintf("%s matches %s: %v", path, pattern, want), func() bool { return re.MatchString(b.Get(path)) == want })
}

func (b *Reloadable) Metric(name string) float64 {
	b.Helper()
	_, rest, _ := strings.Cut(b.Get("/metrics"), "\ncallboard_"+name+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	b.Must(err)
	return value
}

// ReloadClient logs each message with sorted keys, and then "closed STATUS".
type ReloadClient struct {
	*LineLog
	WS *websocket.Conn
}

func (b *Reloadable) Dial(path string, header http.Header) *ReloadClient {
	b.Helper()
	dialer := websocket.Dialer{NetDialContext: rig.Of(b.T).DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	if !strings.HasPrefix(path, "/rosbridge") {
		dialer.Subprotocols = []string{"callboard.v1", "foxglove.websocket.v1"}
	}
	c := &ReloadClient{LineLog: b.NewLog(path)}
	ws, response, err := dialer.Dial("ws"+strings.TrimPrefix(b.URL, "http")+path, header)
	if errors.Is(err, websocket.ErrBadHandshake) {
		fmt.Fprintln(c, "refused", response.StatusCode)
		return c
	}
	b.Must(err)
	c.WS = ws
	ws.SetCloseHandler(func(int, string) error { return nil }) // so that a test can keep sending
	var reading sync.WaitGroup
	reading.Go(func() {
		for {
			var m map[string]any
			if err := ws.ReadJSON(&m); err != nil {
				fmt.Fprintln(c, "closed", strings.TrimPrefix(err.Error(), "websocket: close "))
				return
			}
			delete(m, "reading")
			if m["op"] != "heartbeat" {
				_ = json.NewEncoder(c).Encode(m)
			}
		}
	})
	b.Cleanup(func() { ws.Close(); reading.Wait() })
	return c
}

func (b *Reloadable) Client(token string) *ReloadClient {
	b.Helper()
	c := b.Dial("/ws", nil)
	c.Send(`{"op":"hello","token":%q}`, token)
	c.Await(1, `"welcome"`)
	return c
}

func (c *ReloadClient) Send(format string, args ...any) {
	c.t.Helper()
	if err := c.WS.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, format, args...)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *ReloadClient) Subscribe(id, robot, condition string) {
	c.Send(`{"op":"subscribe","id":%q,"robots":[%q],"condition":%q,"trigger":"change"}`, id, robot, condition)
}

// State waits until a subscription has reported a state n times.
func (c *ReloadClient) State(n int, id string, state bool) {
	c.t.Helper()
	c.Await(n, fmt.Sprintf(`"id":%q,"state":%v`, id, state))
}

func (c *ReloadClient) Request(id, queue, want string) {
	c.t.Helper()
	c.Send(`{"op":"request","id":%q,"queue":%q,"body":%[1]q,"ttl":300}`, id, queue)
	if got := c.Await(1, fmt.Sprintf(`.*"id":%q.*`, id)); !strings.Contains(got, want) {
		c.t.Fatalf("got %s, want %s", got, want)
	}
}

// Finish answers the task that a request created.
func (c *ReloadClient) Finish(id string) {
	c.t.Helper()
	c.Send(`{"op":"done","task":%q,"body":"finished %s"}`, c.Await(1, fmt.Sprintf(`"body":%q.*"task":"([^"]+)"`, id)), id)
}

// Undisturbed checks that the connection works and has seen no interruption.
func (c *ReloadClient) Undisturbed() {
	c.t.Helper()
	c.Send(`{"op":"unsubscribe","id":"probe"}`)
	c.Await(1, `"id":"probe"`)
	c.Lacks(`closed|"gap"|"state":"away"`)
}

// ThroughGateway starts a broker that reads a gateway port, and waits for a reading.
func (r *ReloadRig) ThroughGateway(address string) *ReloadClient {
	r.Helper()
	b := r.Serve("reader", r.Address(), fmt.Sprintf("[[player]]\nrobot = \"r\"\naddress = %q\n", address))
	b.Shows("/api/robots", `"state":"up"`, true)
	c := b.Client("")
	c.Subscribe("any", "r", "position.x < 1000")
	c.State(1, "any", true)
	return c
}

// Certificate writes NAME.crt and NAME.key, and returns the self-signed certificate.
func (r *ReloadRig) Certificate(name string, expiry time.Time) string {
	cert, key, err := selfSigned(name, expiry)
	r.Must(err)
	r.WriteFile(name+".crt", string(cert))
	r.WriteFile(name+".key", string(key))
	return string(cert)
}

func NeighbourTable(id, address string) string {
	return fmt.Sprintf("[[neighbour]]\nid = %q\naddress = %q\n", id, address)
}

func (r *ReloadRig) PrintsText(want string, args ...string) {
	r.Helper()
	if got := r.Succeed(args...); !strings.Contains(got, want) {
		r.Errorf("%s printed\n%s\nwant %q", args, got, want)
	}
}

const AnyNumber = "custom.n >= 0"
