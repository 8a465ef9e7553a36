//go:build linux

package releases

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

	"github.com/google/go-cmp/cmp"
	"github.com/gorilla/websocket"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	firstRelease   = "590578f" // has no tasks, pairs or streams
	storedReadings = 12
)

type wireObject = map[string]any

// storedClient is a client's hello, and what the release answered to it after a restart.
type storedClient struct {
	Hello wireObject
	Inbox []wireObject
	Away  []string
}

type storedStream struct {
	Config   jetstream.StreamConfig
	Snapshot []byte
	Messages [][]byte
}

// TestReleasedStores starts brokers on the data of each release; see testdata/releases/README.md.
func TestReleasedStores(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/releases/*/*.zip")
	if len(files) < 10 {
		t.Fatalf("found only %v", files)
	}
	for _, file := range files {
		release, kind := filepath.Base(filepath.Dir(file)), strings.TrimSuffix(filepath.Base(file), ".zip")
		run := func(name string, test func(*deployment)) {
			t.Run(release+"/"+kind+"/"+name, func(t *testing.T) {
				d := newDeployment(t, release, kind)
				d.unpack(file)
				test(d)
			})
		}
		run("inboxes", (*deployment).checkInboxes)
		if release != firstRelease {
			run("tasks", (*deployment).checkTasks)
		}
	}
}

// eachArchive runs a test on each release's unpacked archives in a folder, of which there must be atLeast.
func eachArchive(t *testing.T, folder string, atLeast int, test func(*testing.T, *deployment)) {
	files, _ := filepath.Glob(filepath.Join("../../../testdata/releases/*", folder, "*.zip"))
	if len(files) < atLeast {
		t.Fatalf("found only %v", files)
	}
	for _, file := range files {
		release := filepath.Base(filepath.Dir(filepath.Dir(file)))
		kind := strings.TrimSuffix(filepath.Base(file), ".zip")
		t.Run(release+"/"+kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			d.unpack(file)
			test(t, d)
		})
	}
}

// dropCache leaves a NATS store only its stream, as for a follower on another machine.
func (d *deployment) dropCache() {
	if d.kind == "stream" {
		d.must(os.RemoveAll(filepath.Join(d.dir, "A")))
	}
}

// unpack extracts an archive. The stores of killed brokers get this machine's boot ID.
func (d *deployment) unpack(file string) {
	archive, err := zip.OpenReader(file)
	d.must(err)
	d.must(errors.Join(os.CopyFS(d.dir, archive), archive.Close()))
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	d.must(err)
	for _, side := range d.sides {
		if d.kind != "stopped" {
			d.setBoot(filepath.Join(d.dir, side), strings.TrimSpace(string(boot)))
		}
	}
}

func (d *deployment) checkInboxes() {
	var clients []storedClient
	d.readJSON("clients.json", &clients)
	d.loadStream(func(message []byte) []byte { return message })
	robot, player, _ := d.robot("r0")
	d.start(player, func(file string) { rig.Of(d.t).Serve(file) })
	conns := map[any]*wireClient{}
	for _, c := range clients {
		name, conn := c.Hello["client"], d.hello(c.Hello)
		conns[name] = conn
		if conn.welcome["session"] != c.Hello["session"] || len(c.Inbox) == 0 {
			d.t.Fatalf("%s: welcome %v, with %d stored messages", name, conn.welcome, len(c.Inbox))
		}
		if name == "change" && d.kind != "stopped" && d.release != firstRelease { // the new broker ends the state of the robot that is away
			c.Inbox[len(c.Inbox)-1]["subscriptions"].([]any)[0].(map[string]any)["blind"] = true
		}
		for _, want := range c.Inbox {
			if diff := cmp.Diff(want, conn.next("notify", "gap")); diff != "" {
				d.t.Fatalf("%s (-release +now):\n%s", name, diff)
			}
			conn.ack(want)
		}
		for slices.Contains(c.Away, "r1") && !conn.away["r1"] {
			conn.next("robot")
		}
	}
	if d.release == firstRelease && d.kind == "killed" { // the other inboxes include this message
		if m := conns["change"].next("notify", "gap"); fmt.Sprint(m["subscriptions"]) != "[map[blind:true id:change state:false]]" {
			d.t.Errorf("got %v; expected the restart to end the true state", m)
		}
	}
	d.must(benchtest.Up(d.ctx, "http://"+d.address, 1))
	robot.Publish(0, false, 100)
	if m := conns["online"].next("notify", "gap"); m["source"] != clients[0].Inbox[0]["source"] || m["seq"] != storedReadings+1.0 || m["time"] != 100.0 {
		d.t.Errorf("got %v; expected the stored sequence to continue", m)
	}
}

// loadEdited is loadStream with an edit of the records in the stream's messages and the data directories.
func (d *deployment) loadEdited(edit func([]api.Record)) {
	d.loadStream(func(message []byte) []byte {
		const header = 18
		records, err := store.DecodeRecords(message[header:])
		d.must(err)
		edit(records)
		message = message[:header]
		for _, r := range records {
			message, err = store.AppendRecord(message, r)
			d.must(err)
		}
		return message
	})
	for _, side := range d.sides {
		store, err := store.Open(store.Config{Dir: filepath.Join(d.dir, side), Broker: "b1"})
		d.must(err)
		all, err := store.Snapshot()
		d.must(err)
		edit(all.Records)
		d.must(errors.Join(store.Replace(all), store.Close()))
	}
}

func (d *deployment) checkTasks() {
	d.loadEdited(renewTasks)
	d.start("", func(file string) { rig.Of(d.t).Serve(file) })
	asker := d.hello(wireObject{"client": "asker", "tasks": []string{"k0", "k1", "k2"}})
	if m := asker.next("reply"); m["key"] != "k0" || m["result"] != "docked" {
		d.t.Errorf("got %v; expected the stored answer", m)
	}
	worker := d.hello(wireObject{"client": "another"})
	worker.send("serve", wireObject{"id": "w", "queue": "waiting"})
	for i, body := range []string{"first", "second"} {
		task := worker.next("task")
		worker.send("done", wireObject{"task": task["task"], "body": task["body"]})
		if m := asker.next("reply"); m["key"] != fmt.Sprint("k", i+1) || m["result"] != body {
			d.t.Errorf("got %v; expected the body of the %s task", m, body)
		}
	}
}

// renewTasks moves the stored deadlines, which have long passed, into the future.
func renewTasks(records []api.Record) {
	until := api.Instant(time.Now().Add(time.Hour).UnixMicro())
	for _, r := range records {
		switch r := r.(type) {
		case *api.TaskRecord:
			r.Until = until
		case *api.TaskAnsweredRecord:
			r.Until = until
		}
	}
}

// deployment is one broker: a single process, a pair, or a process with a NATS store.
type deployment struct {
	t             *testing.T
	ctx           context.Context
	release, kind string
	dir           string
	sides         []string // data directories in dir
	store         string   // the [store] table
	links         []string // the address for links of each side; nil: none
	js            jetstream.JetStream
	address       string // of the active process
}

func newDeployment(t *testing.T, release, kind string) *deployment {
	ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
	t.Cleanup(cancel)
	d := &deployment{t: t, ctx: ctx, release: release, kind: kind, dir: t.TempDir(), sides: []string{"A"}}
	switch kind {
	case "pair":
		d.sides = []string{"A", "B"}
	case "stream":
		servers := natstest.For(t, 1)
		conn, err := nats.Connect(servers.URL())
		d.must(err)
		t.Cleanup(conn.Close)
		d.js, err = jetstream.New(conn)
		d.must(err)
		d.store = "[store]\n" + servers.TOML()
	}
	return d
}

func (d *deployment) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *deployment) until(what string, ok func() bool) {
	d.t.Helper()
	d.must(benchtest.Until(d.ctx, what, func() (bool, error) { return ok(), nil }))
}

func (d *deployment) readJSON(name string, v any) {
	text, err := os.ReadFile(filepath.Join(d.dir, name))
	d.must(errors.Join(err, json.Unmarshal(text, v)))
}

// getJSON decodes the active process's answer for a path.
func (d *deployment) getJSON(path string, v any) {
	d.t.Helper()
	response, err := http.Get("http://" + d.address + path)
	d.must(err)
	defer response.Body.Close()
	d.must(json.NewDecoder(response.Body).Decode(v))
}

// setBoot replaces the boot ID in a store's marker.
func (d *deployment) setBoot(dir, boot string) {
	path := filepath.Join(dir, "marker")
	old, err := os.ReadFile(path)
	d.must(err)
	text, _, _ := bytes.Cut(old, []byte("\n"))
	text = regexp.MustCompile(`"boot":"[^"]*"`).ReplaceAll(text, fmt.Appendf(nil, `"boot":%q`, boot))
	text = fmt.Appendf(text, "\n%08x\n", crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli)))
	d.must(os.WriteFile(path, append(text, bytes.Repeat([]byte("\n"), len(old)-len(text))...), 0o600))
}

// loadStream puts the stored stream, if there is one, into NATS.
func (d *deployment) loadStream(edit func([]byte) []byte) {
	if d.js == nil {
		return
	}
	var dump storedStream
	d.readJSON("stream.json", &dump)
	_, err := d.js.CreateStream(d.ctx, dump.Config)
	d.must(err)
	for _, m := range dump.Messages {
		_, err := d.js.Publish(d.ctx, dump.Config.Subjects[0], edit(m))
		d.must(err)
	}
	objects, err := d.js.CreateObjectStore(d.ctx, jetstream.ObjectStoreConfig{Bucket: dump.Config.Name + "-snapshots"})
	d.must(err)
	_, err = objects.PutBytes(d.ctx, fmt.Sprint(dump.Config.FirstSeq), dump.Snapshot)
	d.must(err)
}

// robot starts a Player server, and returns it with its [[player]] table.
func (d *deployment) robot(name string) (robot *benchtest.Fleet, table string, stop func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.must(err)
	robot, err = benchtest.NewFleetOn(1, 5, func(int) (net.Listener, error) { return listener, nil })
	d.must(err)
	ctx, stop := context.WithCancel(d.ctx)
	done := make(chan error)
	go func() { done <- robot.Run(ctx) }()
	d.t.Cleanup(func() { stop(); <-done })
	return robot, fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", listener.Addr(), name), stop
}

// start runs a process for each side, and waits until one of them is active.
func (d *deployment) start(players string, run func(configuration string)) {
	outer, inner := []string{rig.Of(d.t).FreeAddress(), rig.Of(d.t).FreeAddress()}, []string{rig.Of(d.t).FreeAddress(), rig.Of(d.t).FreeAddress()}
	for i, side := range d.sides {
		text := fmt.Sprintf("[beacon]\nannounce = false\n[broker]\nid = \"b1\"\nlisten = %q\ndata = %q\nheartbeat = 20.0\n", outer[i], filepath.Join(d.dir, side))
		if d.links != nil {
			text += fmt.Sprintf("links = %q\n", d.links[i])
		}
		text += "[limits]\ninbox = { count = 8 }\n"
		if d.release != firstRelease {
			text += "[[queue]]\nname = \"answered\"\n[[queue]]\nname = \"waiting\"\n"
		}
		if d.kind == "pair" {
			text += fmt.Sprintf("[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n", side, inner[i], inner[1-i], outer[1-i])
		}
		file := filepath.Join(d.t.TempDir(), "callboard.toml")
		d.must(os.WriteFile(file, []byte(text+players+d.store), 0o600))
		run(file)
	}
	d.until("an active process", func() bool {
		return slices.ContainsFunc(outer[:len(d.sides)], func(address string) bool {
			d.address = address
			response, err := http.Get("http://" + address + "/readyz")
			return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
		})
	})
}

// configure writes the configuration file of a broker. more continues the [broker] table.
func (d *deployment) configure(id, address, more string) (file string) {
	file = filepath.Join(d.t.TempDir(), "callboard.toml")
	text := fmt.Sprintf("[beacon]\nannounce = false\n[broker]\nid = %q\nlisten = %q\ndata = \"data\"\n%s", id, address, more)
	d.must(os.WriteFile(file, []byte(text), 0o600))
	return file
}

// awaitRobot waits until the broker at address has a robot, and makes it the one that hello dials.
func (d *deployment) awaitRobot(address string) {
	d.address = address
	d.until("the robot is up", func() bool { return benchtest.Up(d.ctx, "http://"+address, 1) == nil })
}

// wireClient speaks the protocol directly, so that nothing is acknowledged implicitly.
type wireClient struct {
	*websocket.Conn
	d       *deployment
	welcome wireObject
	away    map[any]bool // robots that were reported away
}

func (d *deployment) hello(fields wireObject) *wireClient {
	d.t.Helper()
	conn, _, err := rig.Of(d.t).WebSocket("callboard.v1").DialContext(d.ctx, "ws://"+d.address+"/ws", nil)
	d.must(err)
	d.t.Cleanup(func() { conn.Close() })
	c := &wireClient{Conn: conn, d: d, away: map[any]bool{}}
	c.send("hello", fields)
	c.welcome = c.next("welcome")
	return c
}

func (c *wireClient) send(op string, fields wireObject) {
	m := maps.Clone(fields)
	m["op"] = op
	c.d.must(c.WriteJSON(m))
}

// ack acknowledges a notification or a gap.
func (c *wireClient) ack(m wireObject) {
	num := m["seq"]
	if m["op"] == "gap" {
		num = m["to"]
	}
	c.send("ack", wireObject{"source": m["source"], "num": num})
}

// next returns the next message that has one of ops.
func (c *wireClient) next(ops ...any) wireObject {
	c.d.t.Helper()
	c.d.must(c.SetReadDeadline(time.Now().Add(brokertest.Patience)))
	for {
		var m wireObject
		if err := c.ReadJSON(&m); err != nil || m["op"] == "error" {
			c.d.t.Fatalf("waiting for %v: %v %v", ops, m, err)
		}
		if m["state"] == "away" {
			c.away[m["robot"]] = true
		}
		if slices.Contains(ops, m["op"]) {
			return m
		}
	}
}
