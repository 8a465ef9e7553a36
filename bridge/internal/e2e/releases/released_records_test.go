//go:build linux

package releases

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/memory"
	"callboard/bridge/store"
	"callboard/bridge/store/migration"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

const storedRecordRules = `
[zones]
lane = [[-1, -1], [3, -1], [3, 1], [-1, 1]]
[[rule]]
name = "lane"
robots = ["r*"]
when = 'inside("lane") && fleet_first(inside("lane"), "r*") != robot'
limit = { speed = 0 }
[[rule]]
name = "seen"
robots = ["r0"]
when = "once(laser.min < 6, 60)"
limit = { speed = 0.2 }
[[rule]]
name = "seen-by-other"
robots = ["r1"]
when = 'other("r0", once(laser.min < 6, 60))'
limit = { speed = 0.2 }
[[rule]]
name = "button"
robots = ["r1"]
when = 'other("r0", custom.pressed)'
latch = true
limit = { speed = 0 }
[[rule]]
name = "error"
robots = ["cart"]
when = 'any(topic("/diagnostics").components, .level >= 2)'
limit = { speed = 0 }
`

// storedParts are the parts of a robot's record that every fixture must have.
var storedParts = []string{"arguments", "arms", "errors", "places", "pose", "published", "rules", "spells", "streams"}

// withoutDelays drops the usual lags that releases up to 0.9 stored. The server's clock has replaced them.
func withoutDelays(parts map[string]string) map[string]string {
	maps.DeleteFunc(parts, func(name, _ string) bool { return strings.HasSuffix(name, " delays") })
	return parts
}

// recordAddresses are those of the robots' servers.
type recordAddresses struct {
	R0, R1, Cart string
}

func (a recordAddresses) tables() string {
	text := playerTable("r0", a.R0) + "devices = [\"*\"]\n" + playerTable("r1", a.R1)
	text += fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"cart\"\nworld = \"yard\"\n", a.Cart)
	return text + storedRecordRules
}

// TestReleasedRecords starts brokers on stores with every part of a robot's record. No robot
// answers, so a broker that reads the records whole saves the same ones when it stops.
func TestReleasedRecords(t *testing.T) {
	eachArchive(t, "records", 3, func(t *testing.T, d *deployment) {
		absent := recordAddresses{R0: rig.Of(t).FreeAddress(), R1: rig.Of(t).FreeAddress(), Cart: "ws://" + rig.Of(t).FreeAddress()}
		d.loadRecords(absent)
		want := withoutDelays(partsOf(d.storedValues("A")))
		if missing := missingParts(want); len(missing) > 0 {
			t.Fatalf("the release's records lack %v", missing)
		}
		d.dropCache()
		var brokers []*rig.Broker
		d.start(absent.tables(), func(file string) { brokers = append(brokers, rig.Of(t).Serve(file)) })
		d.awaitCommit() // a broker that stops right after its start may save nothing
		for _, broker := range brokers {
			broker.Stop()
		}
		for _, side := range d.sides {
			if diff := cmp.Diff(want, withoutDelays(partsOf(d.storedValues(side)))); diff != "" {
				t.Errorf("records in %s (-release +now):\n%s", side, diff)
			}
		}
	})
}

// TestReleasedRecordsKeepErrors checks that a diagnostic error, which its node does not repeat,
// outlasts the upgrade.
func TestReleasedRecordsKeepErrors(t *testing.T) {
	eachArchive(t, "records", 3, func(t *testing.T, d *deployment) {
		r0, _ := d.startParked(0, 1)
		r1, _ := d.startParked(2, 0)
		current := recordAddresses{R0: r0, R1: r1, Cart: d.startDiagnosingROS("lidar", 0)}
		d.loadRecords(current)
		d.dropCache()
		d.start(current.tables(), func(file string) { rig.Of(t).Serve(file) })
		d.awaitRule("cart", "error", "active")
	})
}

// TestWriteReleasedRecords generates the data that the TestReleasedRecords tests read.
func TestWriteReleasedRecords(t *testing.T) {
	writeArchives(t, "records", []string{"killed", "pair", "stream"}, func(d *deployment) {
		r0 := rig.Of(d.t).Player(new(silentArm), &parkedRobot{lasers: 1}).Address
		r1, _ := d.startParked(2, 0)
		addresses := recordAddresses{R0: r0, R1: r1, Cart: d.startDiagnosingROS("motor", 2)}
		stop := d.startRelease(addresses.tables() + "[gateway]\nlisten = \"127.0.0.1:0\"\n")
		d.must(benchtest.Up(d.ctx, "http://"+d.address, 3))
		if d.kind == "pair" {
			d.awaitSync(d.address)
		}
		d.awaitRule("r1", "seen-by-other", "active")
		d.awaitRule("cart", "error", "active")
		d.turnJoint("r0")
		button := d.hello(wireObject{"client": "button"})
		button.pressButton("r0")
		button.answerPings()
		for _, side := range d.sides {
			d.awaitValues(side, func(stored api.Spaces) []string { return missingParts(partsOf(stored)) })
		}
		d.awaitCommit()
		stop(os.Kill)
		d.writeJSON(filepath.Join(d.dir, "addresses.json"), addresses)
	})
}

// turnJoint starts a joint of a robot's arm through the gateway, and stays connected.
func (d *deployment) turnJoint(robot string) {
	var robots []struct{ Robot, Gateway string }
	d.getJSON("/api/robots", &robots)
	var gateway string
	for _, listed := range robots {
		if listed.Robot == robot {
			gateway = listed.Gateway
		}
	}
	program, err := client.New(client.Config{Address: gateway, Handler: deafProgram{}})
	d.must(err)
	d.inBackground(func(ctx context.Context) { _ = program.Run(ctx) })
	d.until("the program is connected", program.Connected)
	arm := player.Addr{Interf: player.InterfaceActarray}
	d.must(program.Send(d.ctx, arm, iface.CmdActarraySpeed, &iface.ActarraySpeedCmd{Joint: 1, Speed: 1}))
}

// deafProgram is a Player program that ignores all data.
type deafProgram struct{}

func (deafProgram) Up([]client.Device)         {}
func (deafProgram) Changed(client.Device)      {}
func (deafProgram) Message(player.Header, any) {}
func (deafProgram) Round()                     {}
func (deafProgram) Overflow(uint64)            {}
func (deafProgram) Down(error)                 {}

// loadRecords loads the store with other addresses, because some parts end when the address changes.
func (d *deployment) loadRecords(current recordAddresses) {
	var stored recordAddresses
	d.readJSON("addresses.json", &stored)
	d.loadReplaced(strings.NewReplacer(stored.R0, current.R0, stored.R1, current.R1, stored.Cart, current.Cart))
}

// loadReplaced loads the store, and replaces the addresses in its values.
func (d *deployment) loadReplaced(addresses *strings.Replacer) {
	d.loadEdited(func(records []api.Record) {
		for _, record := range records {
			switch r := record.(type) {
			case *migration.Told: // in a stream
				r.Robot = addresses.Replace(r.Robot)
			case *api.PutRecord:
				r.Key = addresses.Replace(r.Key)
				r.Value = addresses.Replace(r.Value)
			}
		}
	})
}

// partsOf returns the JSON of the records' parts, by "ROBOT PART".
func partsOf(stored api.Spaces) map[string]string {
	parts := map[string]string{}
	entries, _ := memory.Decode(stored[api.SpaceRecords]) // an unread part is then missing
	for _, entry := range entries {
		record := entry.Record()
		for name, text := range record.Parts {
			parts[record.Of.Robot+" "+name] = text
		}
	}
	return parts
}

// missingParts returns the storedParts that no robot has.
func missingParts(parts map[string]string) []string {
	missing := slices.Clone(storedParts)
	for key := range parts {
		missing = slices.DeleteFunc(missing, func(name string) bool { return strings.HasSuffix(key, " "+name) })
	}
	return missing
}

// storedValues returns the values in a side's data directory.
func (d *deployment) storedValues(side string) api.Spaces {
	values, err := d.readValues(side)
	d.must(err)
	return values
}

// readValues opens a copy, so that a broker may be running and a killed one's tail is kept.
func (d *deployment) readValues(side string) (api.Spaces, error) {
	dir := d.t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(d.dir, side))); err != nil {
		return nil, err
	}
	store, err := store.Open(store.Config{Dir: dir, Broker: "b1"})
	if err != nil {
		return nil, err
	}
	defer store.Close()
	all, err := store.Snapshot()
	if err != nil {
		return nil, err
	}
	values := api.Spaces{}
	for _, record := range all.Records {
		if put, isPut := record.(*api.PutRecord); isPut {
			values.Put(put)
		}
	}
	return values, nil
}

// awaitValues waits until findMissing finds nothing missing among a running side's values.
func (d *deployment) awaitValues(side string, findMissing func(stored api.Spaces) []string) {
	d.t.Helper()
	var missing []string
	var readErr error // a copy can be torn by a commit
	err := benchtest.Until(d.ctx, "the values are stored", func() (bool, error) {
		var stored api.Spaces
		stored, readErr = d.readValues(side)
		missing = findMissing(stored)
		return readErr == nil && len(missing) == 0, nil
	})
	if err != nil {
		d.t.Fatalf("%s lacks %v (read error: %v): %v", side, missing, readErr, err)
	}
}

// awaitCommit waits until all earlier records are stored.
func (d *deployment) awaitCommit() {
	c := d.hello(wireObject{})
	c.send("request", wireObject{"id": "last", "key": "last", "queue": "waiting", "body": "", "ttl": 20})
	c.next("accepted")
}
