//go:build unix

package main

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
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

	"callboard/bridge/rigtest"

	"github.com/gorilla/websocket"
)

// reloadRig runs callboard commands on the rig, with their files in a temporary directory.
type reloadRig struct {
	*testing.T
	dir string
}

func newReloadRig(t *testing.T) *reloadRig { return &reloadRig{t, t.TempDir()} }

func (r *reloadRig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *reloadRig) write(name, text string) {
	r.must(os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600))
}

func (r *reloadRig) address() string { return rigtest.Of(r).FreeAddress() }

// token writes a secret file and returns its table. The secret is the name.
func (r *reloadRig) token(name string) string {
	r.write(name, name)
	return fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %[1]q\n", name)
}

// lineLog collects the output of a process or a connection.
type lineLog struct {
	t    *testing.T
	mu   sync.Mutex
	text []byte
}

func (l *lineLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, b...)
	return len(b), nil
}

func (l *lineLog) find(pattern string) [][][]byte { return l.matches(regexp.MustCompile(pattern)) }

func (l *lineLog) matches(re *regexp.Regexp) [][][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return re.FindAllSubmatch(l.text, -1)
}

// await waits for the n-th match of a pattern and returns its last group.
func (l *lineLog) await(n int, pattern string) string {
	l.t.Helper()
	re := regexp.MustCompile(pattern)
	until(l.t, fmt.Sprintf("match %d of %s", n, pattern), func() bool { return len(l.matches(re)) >= n })
	groups := l.find(pattern)[n-1]
	return string(groups[len(groups)-1])
}

func (l *lineLog) lacks(pattern string) {
	l.t.Helper()
	if found := l.find(pattern); found != nil {
		l.t.Fatalf("unexpected %s", found[0][0])
	}
}

func (r *reloadRig) newLog(name string) *lineLog {
	l := &lineLog{t: r.T}
	r.Cleanup(func() {
		if r.Failed() {
			r.Logf("%s:\n%s", name, l.text[max(0, len(l.text)-2000):])
		}
	})
	return l
}

// players simulates the robots r0, r1 and r2, and returns their [[player]] tables.
func (r *reloadRig) players() (tables []string) {
	world, err := filepath.Abs("../../worlds/cave.world")
	r.must(err)
	_, log := r.start("sim", world, "--listen", "127.0.0.1:0")
	for i := range 3 {
		tables = append(tables, fmt.Sprintf("[[player]]\nrobot = \"r%d\"\naddress = %q\n", i, log.await(i+1, `player://(\S+) `)))
	}
	return tables
}

// reloadable is a serve process. Its configuration continues the [broker] table.
type reloadable struct {
	*reloadRig
	*lineLog
	process         runningCommand
	file, head, url string
}

func (r *reloadRig) serve(id, listen, configuration string) *reloadable {
	b := &reloadable{reloadRig: r, file: listen + ".toml"}
	b.head = fmt.Sprintf("[beacon]\nannounce = false\n[broker]\nid = %q\nlisten = %q\ndata = %[2]q\n", id, listen)
	r.write(b.file, b.head+configuration)
	b.process, b.lineLog = r.startWithData(filepath.Join(r.dir, listen), "serve", "--config", b.file)
	b.url = b.await(1, `(?m)^(http\S+)\n`)
	return b
}

func (b *reloadable) hangUp(configuration, want string) {
	b.Helper()
	const outcome = "configuration reloaded|reload failed"
	n := len(b.find(outcome))
	b.write(b.file, b.head+configuration)
	b.must(b.process.Signal(syscall.SIGHUP))
	if got := b.await(n+1, outcome); got != want {
		b.Fatalf("got %q, want %q", got, want)
	}
}

func (b *reloadable) reload(configuration string) {
	b.Helper()
	b.hangUp(configuration, "configuration reloaded")
}

// get returns the status and the body, for the token "admin".
func (b *reloadable) get(path string) string {
	transport := &http.Transport{DialContext: rigtest.Of(b.T).DialContext, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := (&http.Client{Transport: transport}).Get(strings.Replace(b.url, "://", "://:admin@", 1) + path)
	b.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	b.must(err)
	return response.Status + "\n" + string(body)
}

func (b *reloadable) shows(path, pattern string, want bool) {
	b.Helper()
	re := regexp.MustCompile(pattern)
	until(b.T, fmt.Sprintf("%s matches %s: %v", path, pattern, want), func() bool { return re.MatchString(b.get(path)) == want })
}

func (b *reloadable) metric(name string) float64 {
	b.Helper()
	_, rest, _ := strings.Cut(b.get("/metrics"), "\ncallboard_"+name+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	b.must(err)
	return value
}

// reloadClient logs each message with sorted keys, and then "closed STATUS".
type reloadClient struct {
	*lineLog
	ws *websocket.Conn
}

func (b *reloadable) dial(path string, header http.Header) *reloadClient {
	b.Helper()
	dialer := websocket.Dialer{NetDialContext: rigtest.Of(b.T).DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	if !strings.HasPrefix(path, "/rosbridge") {
		dialer.Subprotocols = []string{"callboard.v1", "foxglove.websocket.v1"}
	}
	c := &reloadClient{lineLog: b.newLog(path)}
	ws, response, err := dialer.Dial("ws"+strings.TrimPrefix(b.url, "http")+path, header)
	if errors.Is(err, websocket.ErrBadHandshake) {
		fmt.Fprintln(c, "refused", response.StatusCode)
		return c
	}
	b.must(err)
	c.ws = ws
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

func (b *reloadable) client(token string) *reloadClient {
	b.Helper()
	c := b.dial("/ws", nil)
	c.send(`{"op":"hello","token":%q}`, token)
	c.await(1, `"welcome"`)
	return c
}

func (c *reloadClient) send(format string, args ...any) {
	c.t.Helper()
	if err := c.ws.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, format, args...)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *reloadClient) subscribe(id, robot, condition string) {
	c.send(`{"op":"subscribe","id":%q,"robots":[%q],"condition":%q,"trigger":"change"}`, id, robot, condition)
}

// state waits until a subscription has reported a state n times.
func (c *reloadClient) state(n int, id string, state bool) {
	c.t.Helper()
	c.await(n, fmt.Sprintf(`"id":%q,"state":%v`, id, state))
}

func (c *reloadClient) request(id, queue, want string) {
	c.t.Helper()
	c.send(`{"op":"request","id":%q,"queue":%q,"body":%[1]q,"ttl":300}`, id, queue)
	if got := c.await(1, fmt.Sprintf(`.*"id":%q.*`, id)); !strings.Contains(got, want) {
		c.t.Fatalf("got %s, want %s", got, want)
	}
}

// finish answers the task that a request created.
func (c *reloadClient) finish(id string) {
	c.t.Helper()
	c.send(`{"op":"done","task":%q,"body":"finished %s"}`, c.await(1, fmt.Sprintf(`"body":%q.*"task":"([^"]+)"`, id)), id)
}

// undisturbed checks that the connection works and has seen no interruption.
func (c *reloadClient) undisturbed() {
	c.t.Helper()
	c.send(`{"op":"unsubscribe","id":"probe"}`)
	c.await(1, `"id":"probe"`)
	c.lacks(`closed|"gap"|"state":"away"`)
}

func portAfter(address string, n int) string {
	host, port, _ := net.SplitHostPort(address)
	first, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(first+n))
}

// throughGateway starts a broker that reads a gateway port, and waits for a reading.
func (r *reloadRig) throughGateway(address string) *reloadClient {
	r.Helper()
	b := r.serve("reader", r.address(), fmt.Sprintf("[[player]]\nrobot = \"r\"\naddress = %q\n", address))
	b.shows("/api/robots", `"state":"up"`, true)
	c := b.client("")
	c.subscribe("any", "r", "position.x < 1000")
	c.state(1, "any", true)
	return c
}

// certificate writes NAME.crt and NAME.key, and returns the self-signed certificate.
func (r *reloadRig) certificate(name string, expiry time.Time) string {
	cert, key, err := selfSigned(name, expiry)
	r.must(err)
	r.write(name+".crt", string(cert))
	r.write(name+".key", string(key))
	return string(cert)
}
