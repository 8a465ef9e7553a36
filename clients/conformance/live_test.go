//go:build linux

package conformance

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestLiveSteps plays a live broker to each library's steps loop. See DESIGN.md for the scripts.
func TestLiveSteps(t *testing.T) {
	files, err := filepath.Glob("testdata/live/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			args := controller(t, l.name, "testdata/obey")
			for _, file := range files {
				t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) { playLive(t, args, file) })
			}
		})
	}
}

var liveOpening = []step{
	{who: "a", verb: "accept"},
	{who: "a", verb: "<", rest: "hello"},
	{who: "a", verb: ">", rest: `welcome {"attachment": 1}`},
	{who: "a", verb: "<", rest: "subscribe"},
	{who: "a", verb: ">", rest: "subscribed"},
	{who: "a", verb: "<", rest: "subscribe"},
	{who: "a", verb: ">", rest: `subscribed {"id": "edge"}`},
	{who: "a", verb: "<", rest: "step"},
	{who: "a", verb: ">", rest: `error {"code": "bad_message", "message": "op: \"step\" works only in a controller"}`},
}

// liveAnswer follows the opening, except in the scripts of a replay.
var liveAnswer = []step{
	{who: "a", verb: "<", rest: `list {"what": "replay"}`},
	{who: "a", verb: ">", rest: `reply {"result": {"state": "live"}}`},
	{who: "says", verb: "step", rest: "skipped 0"},
}

func playLive(t *testing.T, args []string, file string) {
	b := newBroker(t, "a")
	b.up(t)
	p := &play{t: t, brokers: map[string]*broker{"a": b}}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+b.url())
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	program := begin(t, cmd)
	steps := readScript(t, file)
	if !strings.HasPrefix(filepath.Base(file), "replay") {
		steps = slices.Concat(liveAnswer, steps)
	}
	for _, s := range slices.Concat(liveOpening, steps) {
		switch s.who {
		case "says":
			program.says(strings.TrimSpace(s.verb + " " + s.rest))
		case "release":
			_, err = io.WriteString(in, "\n")
		case "tell":
			robot, values := firstWord(s.rest)
			err = b.conn.send("notify", fmt.Sprintf(`{"seq": %s, "robot": %q, "subscriptions": [{"id": "near", "values": %s}]}`, s.verb, robot, values))
		case "gets":
			err = getsCommand(p, b.conn, s.verb, s.rest)
		default:
			err = p.play(s)
		}
		if err != nil {
			t.Fatalf("%s:%d: %s %s %s: %v", file, s.line, s.who, s.verb, s.rest, err)
		}
	}
}

// getsCommand expects a command. It grants the extensions before it, and checks that
// each velocity and extension is bounded. An extension of 0 passes only if the pattern asks for it.
func getsCommand(p *play, c *peer, name, pattern string) error {
	want, err := p.object(pattern)
	if err != nil {
		return err
	}
	want["name"] = name
	wantsQuery := name == "extend" && shown(object{"args": want["args"]}) == `{"args":[0]}`
	for {
		got, err := c.next()
		if err != nil {
			return err
		}
		if count, timed := map[any]int{"velocity": 4, "extend": 1}[got["name"]]; timed {
			args, _ := got["args"].([]any)
			if len(args) != count {
				return fmt.Errorf("%s has no duration", shown(got))
			}
			seconds, isNumber := args[count-1].(float64)
			isQuery := isNumber && seconds == 0 && got["name"] == "extend" && wantsQuery
			if !isQuery && (seconds <= 0 || seconds > 0.5) {
				return fmt.Errorf("%s is not bounded by 0.5 s", shown(got))
			}
		}
		if got["name"] == "velocity" && got["untimed"] != true {
			return fmt.Errorf("%s is not untimed", shown(got))
		}
		if got["name"] != "extend" || name == "extend" {
			return expect(want, got)
		}
		if err := c.send("reply", shown(object{"id": got["id"]})); err != nil {
			return err
		}
	}
}
