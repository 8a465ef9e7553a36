//go:build unix

package lockstep

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

func attached(t *testing.T) (*Controller, peer) {
	c := startLockstep(t)
	p := dial(t, c.endpoint.url)
	p.say(hello)
	return c, p
}

func (p peer) step(commands string) (m protocol.Stepped) {
	must(0, json.Unmarshal([]byte(p.say(`{"op":"step","commands":[`+commands+`]}`)), &m))
	return m
}

func TestStepChecksCommandsLikeMessages(t *testing.T) {
	_, p := attached(t)
	for _, c := range commandCases {
		var answer struct {
			protocol.ErrorInfo
			Error *protocol.ErrorInfo
		}
		answer.Error = &answer.ErrorInfo // an error message and a reply fill in the same fields
		must(0, json.Unmarshal([]byte(p.say(command(c[0]))), &answer))
		var want []protocol.StepError
		if answer.Code != "" {
			want = []protocol.StepError{{Index: 1, Code: answer.Code, Message: answer.Message}}
		}
		got := p.step(`{"robot":"r0","name":"stop"}, { ` + c[0] + `}`)
		if diff := cmp.Diff(want, got.Errors); diff != "" || got.Op != protocol.OpStepped {
			t.Errorf("%s: got %+v (-message +step):\n%s", c[0], got, diff)
		}
	}
}

func TestRefusedOnlyInARun(t *testing.T) {
	_, p := attached(t)
	for _, c := range [][2]string{
		{`{"op":"step","commands":7}`, "expected a list of commands"},
		{`{"op":"step","commands":[7]}`, "not an object"},
		{`{"op":"step","commands":[{ }]}`, "missing or empty"},
		{`{"op":"step","commands":[{"robot":"r0","name":"stop","key":"k"}]}`, "only in a command message"},
		{`{"op":"step","commands":[{"robot":"r0","name":"stop","id":"c"}]}`, "only in a command message"},
		{command(`"robot":"r0","name":"pause","args":["on"]`), "of this run refused pause"},
		{command(`"robot":"r0","name":"step"`), "of this run refused step"},
		{command(`"robot":"r0","name":"speed","args":[2]`), "of this run refused speed"},
		{`{"op":"serve","id":"s","queue":"q"}`, "does not support tasks"},
	} {
		if got := p.say(c[0]); !strings.Contains(got, c[1]) {
			t.Errorf("%s: got %s, want %q", c[0], got, c[1])
		}
	}
}

func TestMissingBaseRefusesMotion(t *testing.T) {
	for _, url := range []string{startBroker(t), startLockstep(t).endpoint.url} {
		p := dial(t, url)
		p.say(hello)
		if got := p.say(command(`"robot":"baseless","name":"velocity","args":[1]`)); !strings.Contains(got, "baseless has no device position2d:7") {
			t.Errorf("%s: got %s, want a refusal for the configured base", url, got)
		}
	}
}

func TestMotionsEndInSimulatedTime(t *testing.T) {
	for _, c := range []struct {
		robot string
		args  []string // of velocities, one per step
		want  float64  // m, after 1 s
	}{
		{"r0", []string{"0.5"}, 0.5},
		{"r0", []string{"0.5,0,0,0.2"}, 0.1},
		{"r0", []string{"0.5,0,0,0.2", "0.5"}, 0.5},
		{"r0", []string{"0.5", "500"}, 0.5},
		{"slow", []string{"0.5"}, 0.15}, // command_timeout
		{"slow", []string{"0.5", "0.5"}, 0.2},
		{"slow", []string{"0.5,0,0,0.6"}, 0.3},
		{"slow", []string{"0.6"}, 0}, // max_speed
	} {
		_, p := attached(t)
		for i := range 10 {
			if i < len(c.args) {
				p.step(fmt.Sprintf(`{"robot":%q,"name":"velocity","args":[%s]}`, c.robot, c.args[i]))
			} else {
				p.step("")
			}
		}
		var reply struct{ Result struct{ X *float64 } }
		must(0, json.Unmarshal([]byte(p.say(command(fmt.Sprintf(`"robot":%q,"name":"get_pose"`, c.robot)))), &reply))
		if got := *reply.Result.X; math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%+v: the robot is at %v m", c, got)
		}
	}
}

func TestPipelinedMessagesKeepTheirOrder(t *testing.T) {
	const rounds = 30
	_, p := attached(t)
	for i := range rounds {
		p.say("quiet " + command(fmt.Sprintf(`"robot":"r0","name":"set_pose","args":[%d,0,0]`, i)))
		p.say(`quiet {"op":"step"}`)
		p.say("quiet " + command(`"robot":"r0","name":"get_pose"`))
	}
	for i := range rounds {
		for _, want := range []string{`"ok":true,"op":"reply"}`, fmt.Sprintf(`"step":%d,`, i+1), fmt.Sprintf(`"x":%d,`, i)} {
			if got := p.say(""); !strings.Contains(got, want) {
				t.Fatalf("round %d: got %s, want %s", i, got, want)
			}
		}
	}
}

func TestRefusalsAreCounted(t *testing.T) {
	c, p := attached(t)
	p.step(`{"robot":"r0","name":"stop"}`)
	p.step(`{"robot":"r0","name":"velocity","args":[500]}`)
	p.say(command(`"robot":"r0","name":"fly"`))
	p.say(command(`"robot":"r0","robot":"r0"`))
	p.say(command(`"robot":"nobody","name":"stop","key":"k"`))
	const want = "at 0.1 s: bad_message: command velocity: the speed is 500 m/s; expected at most 100"
	if count, first := c.Refusals(); count != 4 || first != want {
		t.Errorf("got %d and %q, want 4 and %q", count, first, want)
	}
}
