//go:build linux

package releases

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/benchtest"
)

var releaseBinary = flag.String("release-binary", "", "write testdata/releases/RELEASE with this binary, named callboard-RELEASE")

// TestWriteReleasedStores generates the data that TestReleasedStores reads.
func TestWriteReleasedStores(t *testing.T) {
	if *releaseBinary == "" {
		t.Skip("needs -release-binary")
	}
	release := strings.TrimPrefix(filepath.Base(*releaseBinary), "callboard-")
	kinds := []string{"stopped", "killed", "pair", "stream"}
	if release == firstRelease {
		kinds = kinds[:2]
	}
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			d.packWithInboxes(d.populate(), "")
		})
	}
}

// packWithInboxes archives a stopped release's data in a folder. It then restarts the release,
// and adds the messages that it delivers to each client, as the expected ones.
func (d *deployment) packWithInboxes(clients []*storedClient, folder string) {
	out := d.t.TempDir()
	d.must(os.CopyFS(out, os.DirFS(d.dir)))
	if d.kind == "stream" {
		d.writeJSON(filepath.Join(out, "stream.json"), d.dumpStream())
	}
	d.startRelease("")
	for _, c := range clients {
		conn := d.hello(c.Hello)
		d.must(conn.SetReadDeadline(time.Now().Add(time.Second)))
		for m := (wireObject{}); conn.ReadJSON(&m) == nil; m = (wireObject{}) {
			if m["op"] == "notify" || m["op"] == "gap" {
				c.Inbox = append(c.Inbox, m)
				conn.ack(m)
			} else if m["state"] == "away" {
				c.Away = append(c.Away, m["robot"].(string))
			}
		}
	}
	d.writeJSON(filepath.Join(out, "clients.json"), clients)
	d.pack(out, filepath.Join("../../../testdata/releases", d.release, folder))
}

// writeArchives packs into a folder, for each kind of store, the data that populate leaves.
// populate must stop the release.
func writeArchives(t *testing.T, folder string, kinds []string, populate func(*deployment)) {
	if *releaseBinary == "" {
		t.Skip("needs -release-binary")
	}
	release := strings.TrimPrefix(filepath.Base(*releaseBinary), "callboard-")
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			if kind == "stream" { // the snapshot comes first, so that loadEdited sees the later records
				stop := d.startRelease("")
				d.requestTasks()
				stop(syscall.SIGTERM)
			}
			populate(d)
			if kind == "stream" {
				d.writeJSON(filepath.Join(d.dir, "stream.json"), d.dumpStream())
			}
			d.pack(d.dir, filepath.Join("../../../testdata/releases", release, folder))
		})
	}
}

// pack writes the archive of the data in out to the directory dir.
func (d *deployment) pack(out, dir string) {
	for _, side := range d.sides {
		d.setBoot(filepath.Join(out, side), "another boot")
		d.must(os.Remove(filepath.Join(out, side, "lock")))
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	d.must(errors.Join(archive.AddFS(os.DirFS(out)), archive.Close(), os.MkdirAll(dir, 0o755)))
	d.must(os.WriteFile(filepath.Join(dir, d.kind+".zip"), packed.Bytes(), 0o644))
}

func (d *deployment) writeJSON(path string, v any) {
	text, err := json.MarshalIndent(v, "", " ")
	d.must(errors.Join(err, os.WriteFile(path, text, 0o600)))
}

// startRelease runs the release's binary, and returns a function that stops it.
func (d *deployment) startRelease(players string) (stop func(os.Signal)) {
	var all []*exec.Cmd
	stop = func(signal os.Signal) {
		if signal == os.Kill { // freeze both sides first, so that neither takes over and writes more
			for _, cmd := range all {
				_ = cmd.Process.Signal(syscall.SIGSTOP)
			}
		}
		for _, cmd := range all {
			_ = cmd.Process.Signal(signal) // it may have been stopped already
		}
		for _, cmd := range all {
			_ = cmd.Wait()
		}
	}
	d.t.Cleanup(func() { stop(os.Kill) })
	d.start(players, func(file string) {
		cmd := exec.Command(*releaseBinary, "serve", "--config", file)
		cmd.Stderr = d.t.Output()
		d.must(cmd.Start())
		all = append(all, cmd)
	})
	return stop
}

// populate runs the release and stops it with clients in every state: partly acknowledged,
// overflowed, conflated, with a true state, and with a robot away.
func (d *deployment) populate() []*storedClient {
	r0, player0, _ := d.robot("r0")
	r1, player1, stopR1 := d.robot("r1")
	stop := d.startRelease(player0 + player1)
	d.must(benchtest.Up(d.ctx, "http://"+d.address, 2))
	if d.kind == "pair" {
		d.awaitSync(d.address)
	}
	var clients []*storedClient
	join := func(name string, subscription wireObject) *wireClient {
		conn := d.hello(wireObject{"client": name})
		subscription["id"] = name
		conn.send("subscribe", subscription)
		conn.next("subscribed")
		clients = append(clients, &storedClient{Hello: wireObject{
			"client": name, "session": conn.welcome["session"], "attachment": conn.welcome["attachment"].(float64) + 1, "subscriptions": []any{subscription},
		}})
		return conn
	}
	online := join("online", wireObject{"condition": "laser.min > 0"})
	join("overflowed", wireObject{"condition": "laser.min > 0", "select": wireObject{"nearest": "laser.min"}}).Close()
	join("latest", wireObject{"condition": "laser.min > 0", "keep": "latest"}).Close()
	join("change", wireObject{"condition": "laser.min < 1", "trigger": "change"}).Close()
	for n := 1; n <= storedReadings; n++ {
		robot := r0
		switch n {
		case 1:
			robot = r1
		case 2:
			stopR1()
			for online.next("robot")["state"] != "away" {
			}
		case storedReadings - 1: // the last two readings stay in the tail of a killed broker
			if d.release != firstRelease {
				d.requestTasks()
			}
			d.until("a commit", func() bool { return d.tailBytes() == 0 || d.kind != "killed" })
		}
		robot.Publish(0, n%6 == 0, float64(n))
		if m := online.next("notify"); n <= storedReadings-4 {
			online.ack(m)
			clients[0].Hello["num"] = wireObject{m["source"].(string): n}
		}
	}
	if d.kind == "stopped" {
		stop(syscall.SIGTERM)
	} else if stop(os.Kill); d.kind == "killed" && d.tailBytes() == 0 {
		d.t.Fatal("the broker committed before it was killed; run again")
	}
	return clients
}

func (d *deployment) awaitSync(address string) {
	d.until("the standby is in sync", func() bool {
		response, err := http.Get("http://" + address + "/api/standby")
		if err != nil { // it does not listen yet
			return false
		}
		defer response.Body.Close()
		var status wireObject
		return json.NewDecoder(response.Body).Decode(&status) == nil && status["in_step"] == true
	})
}

func (d *deployment) tailBytes() (n int64) {
	for _, name := range []string{"tail-0", "tail-1"} {
		info, err := os.Stat(filepath.Join(d.dir, "A", name))
		d.must(err)
		n += info.Size()
	}
	return n
}

// requestTasks leaves one answered task and two waiting ones. It first makes a stream
// grow until it has a snapshot.
func (d *deployment) requestTasks() {
	asker, worker := d.hello(wireObject{"client": "asker"}), d.hello(wireObject{"client": "worker"})
	worker.send("serve", wireObject{"id": "w", "queue": "answered"})
	request := func(queue, key, body string) {
		asker.send("request", wireObject{"id": key, "key": key, "queue": queue, "body": body, "ttl": 20})
		asker.next("accepted")
		if queue == "answered" {
			worker.send("done", wireObject{"task": worker.next("task")["task"], "body": "docked"})
			asker.next("reply")
		}
	}
	if d.kind == "stream" {
		for i := range 35 {
			request("answered", fmt.Sprint("filler", i), strings.Repeat("x", 500_000))
			asker.send("ack", wireObject{"key": fmt.Sprint("filler", i)})
		}
		d.until("a snapshot", func() bool {
			n, err := benchtest.Metric("http://"+d.address, "callboard_store_snapshots_total")
			return err == nil && n > 0
		})
	}
	request("answered", "k0", "zeroth")
	request("waiting", "k1", "first")
	request("waiting", "k2", "second")
}

func (d *deployment) dumpStream() (dump storedStream) {
	stream, err := d.js.Stream(d.ctx, "callboard-b1")
	d.must(err)
	info := stream.CachedInfo()
	dump.Config = info.Config
	dump.Config.FirstSeq = info.State.FirstSeq
	for seq := info.State.FirstSeq; seq <= info.State.LastSeq; seq++ {
		m, err := stream.GetMsg(d.ctx, seq)
		d.must(err)
		dump.Messages = append(dump.Messages, m.Data)
	}
	objects, err := d.js.ObjectStore(d.ctx, "callboard-b1-snapshots")
	d.must(err)
	dump.Snapshot, err = objects.GetBytes(d.ctx, fmt.Sprint(info.State.FirstSeq))
	d.must(err)
	return dump
}
