package condition_test

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

var cartTopics = []*player.Topic{
	{Name: "/r1/lift", Namespace: "/r1", Type: "cart_msgs/Lift", Encoding: "ros1", Definition: `uint8 RAISED=2
string KIND=fork
time stamp
uint8 state
string load
float64 height
float64 tilt
bool[2] forks
string[] tags
cart_msgs/Cell[] cells
================================================================================
MSG: cart_msgs/Cell
string name
int8[] loads
`},
	{Name: "/estop", Namespace: "/r1", Type: "std_msgs/Bool", Encoding: "ros1", Definition: "bool data"},
	{Name: "/r1/quiet", Namespace: "/r1", Type: "std_msgs/Bool", Encoding: "ros1", Definition: "bool data"},
	{Name: "/r1/cut", Namespace: "/r1", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"},
	{Name: "/r1/secret", Namespace: "/r1", Type: "cart_msgs/Secret", Problem: "no definition of cart_msgs/Secret"},
}

// ros1 serializes values. An int is a length or half of a time.
func ros1(values ...any) (data []byte) {
	for _, value := range values {
		switch v := value.(type) {
		case string:
			data = append(data, ros1(len(v))...)
			data = append(data, v...)
		case int:
			data = binary.LittleEndian.AppendUint32(data, uint32(v))
		default:
			data, _ = binary.Append(data, binary.LittleEndian, v)
		}
	}
	return data
}

func cartEnv() *condition.Env {
	e := &condition.Env{}
	robot := view.NewRobot(e.Take)
	send := func(index int, data []byte) {
		device := &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic, Index: uint16(index)}}
		device.Annotation.Topic = cartTopics[index]
		robot.Arrive(player.Reading{Device: device, Time: 12, Payload: &iface.TopicData{Data: data}})
	}
	for _, height := range []float64{1, 1.5} {
		send(0, ros1(10, 500_000_000, uint8(2), "crate\x1b", height, math.NaN(), true, false, 1, "a", 2, "left", 2, int8(3), int8(-4), "right", 0))
	}
	send(1, ros1(true))
	send(3, ros1(true))
	return e
}

// lift spells out L, which stands for the lift's topic.
func lift(text string) string { return strings.ReplaceAll(text, "L.", `topic("lift").`) }

func TestTopicConditions(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for want, texts := range map[bool][]string{
		true: {
			`L.height > 1`, `1 < L.height + 0 < 2`, `1 < L.height < 2`, `topic("/r1/lift").height == 1.5`, `topic("/estop").data && L.state == 2`,
			`L.state == L.RAISED`, `L.KIND == "fork"`, `L.state % 2 == 0`, `L.load startsWith "crate"`, `len(L.load) == 6`, `L.load matches "^c"`,
			`L.forks[0] && !L.forks[-1]`, `any(L.forks, #)`, `false in L.forks`, `"a" in L.tags`, `L.state in [1, 2]`, `L.state not in [1]`,
			`any(L.cells, .name == "right")`, `count(L.cells, len(.loads) > 0) == 1`, `any(L.cells, any(.loads, # < 0) && .name == "left")`,
			`L.cells[L.state - L.state == 0 ? 1 : 0].name == "right"`, `filter(L.cells, .name != "left")[0].name == "right"`, `len(L.cells[1:]) == 1`,
			`min(L.cells[0].loads) == -4`, `sum(L.cells[0].loads) == -1`, `mean(filter(L.cells[0].loads, # > 0)) == 3`, `3 in L.cells[0].loads`,
			`sum(L.cells, len(.loads)) == 2`, `len(L.cells) > len(L.tags)`, `L.cells[0].name < L.cells[1].name`, `L.tilt != L.tilt`,
			`time - L.stamp == 1.5`, `L.stamp.sec == 10`, `L.height - prev.L.height == 0.5`, `let c = L.cells[0]; c.name == "left" && len(c.loads) == 2`,
			`L.cells[1].name == L.cells[findIndex(L.cells, len(.loads) == 0)].name`, `any(L.cells, .name == "left" && float(.loads[0]) > 2.5)`,
			`find(L.cells, .name matches "^r").name == "right"`, `(find(L.cells, .name == "rear")?.loads[0] ?? 7) == 7`, `find(L.cells, false) == nil`,
			`first(L.cells).loads == [3, -4]`, `last(L.tags) == "a"`, `get(L.cells, 5) == nil`, `sort(L.cells[0].loads)[0] == -4`, `L.forks != reverse(L.forks)`,
			`"left" in map(L.cells, .name)`, `join(L.tags, "") == "a"`, `sortBy(L.cells, .name, "desc")[0].name == "right"`, `L.state in 1..2`,
			`reduce(L.cells, #acc + #.name, "") == "leftright"`, `groupBy(L.cells, len(.loads))[2][0].name == "left"`, `(L.state + 1) % 2 == 1`,
			`flatten(map(L.cells, .loads)) == [3, -4]`, `keys(L.cells[0]) == ["loads", "name"]`, `bitand(L.state, 3) == 2`, `L.KIND not in L.tags`,
			`string(L.load)[:5] == "crate"`, `type(L.cells[0]) == "map"`, `count(L.forks) == 1`, `any(L.cells, let c = #; any(.loads, # == len(c.name) - 1))`,
			`1 < L.height < L.state`, `L.height < L.state < 3`, `"a" < L.cells[0].name < L.cells[1].name`, `L.cells[0].name < L.cells[1].name < "z"`,
			`any(L.cells[0].loads, 0 < L.state < #)`, `1 < L.height < L.state <= L.RAISED < 3`,
			`min(filter(L.cells[0].loads, # > 9)) == inf`, `max(map(filter(L.cells, false), len(.name))) == -inf`, `max(take(filter(L.cells[0].loads, false), 1)) == -inf`,
			`fromPairs(map(L.cells, [.name, len(.loads)])).left == 2`, `"name" in L.cells[0]`, `max([L.height, L.state]) == 2`, `"crate" not in [L.load]`,
			`topic("quiet").data || L.height > 1`, `!(topic("quiet").data && L.height > 2)`, `topic("/estop").data`, `let topic = 1; topic == 1`,
		},
		false: {`L.height > 2`, `topic("quiet").data`, `!topic("quiet").data`, `topic("estop").data`, `!(topic("quiet").data || L.height > 2)`, `prev.topic("/estop").data`},
	} {
		for _, text := range texts {
			for _, text := range []string{lift(text), "let unused = 0; " + lift(text)} { // let runs in expr's machine
				p, problem := compiler.Condition(text)
				if problem != nil {
					t.Errorf("%s: %v", text, problem)
					continue
				}
				if got, err := p.Test(&condition.Machine{}, cartEnv(), nil); got != want || err != nil {
					t.Errorf("%s = %v, %v; want %v", text, got, err, want)
				}
				if problem := compiler.CheckTopics(p, cartTopics); problem != nil && want {
					t.Errorf("%s does not fit: %v", text, problem)
				}
			}
		}
	}
}

func TestTopicSelect(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for text, want := range map[string]string{
		`L.height`: `1.5`, `L.height * 2`: `3`, `L.load`: `"crate\u001b"`, `L.forks`: `[true,false]`, `L.RAISED`: `2`, `len(L.cells)`: `2`,
		`topic("/estop")`: `{"data":true}`, `L.cells[0]`: `{"name":"left","loads":[3,-4]}`, `topic("quiet").data`: `null`,
		`filter(L.cells, len(.loads) == 0)`: `[{"name":"right","loads":[]}]`, `let c = L.cells[1]; c.name`: `"right"`,
	} {
		p, problem := compiler.Expression(lift(text))
		if problem != nil {
			t.Errorf("%s: %v", text, problem)
		} else if got, err := p.AppendValue(nil, &condition.Machine{}, cartEnv()); string(got) != want || err != nil {
			t.Errorf("%s = %s, %v; want %s", text, got, err, want)
		} else if problem := compiler.CheckTopics(p, cartTopics); problem != nil {
			t.Errorf("%s does not fit: %v", text, problem)
		}
	}
}

// A misfit is an error both before a recording is read and at run time.
func TestTopicMisfits(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for text, want := range map[string]string{
		`L.hieght > 1`:               "has no `hieght`: did you mean `height`?",
		`L.load > 1`:                 "is a string; expected a number",
		`L.height != "a"`:            "is a floating-point number; expected a string",
		`L.state`:                    "is an integer; expected a boolean",
		`topic("/estop")`:            "such as its field `data`",
		`L.load == L.height`:         "cannot compare",
		`any(L.cells, .nme == "")`:   "did you mean `name`?",
		`any(L.height, # > 1)`:       "expected a list",
		`L.cells.name == ""`:         "is a list, so it has no `name`",
		`L.forks[2]`:                 "index out of range: 2",
		`mean(L.tags) > 1`:           "expected a list of numbers",
		`let c = L.cells[0]; c.zzzz`: "it has name, loads",
	} {
		p, problem := compiler.Condition(lift(text))
		if problem != nil {
			t.Errorf("%s: %v", text, problem)
			continue
		}
		if got, err := p.Test(&condition.Machine{}, cartEnv(), nil); got || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s = %v, %v; want an error with %q", text, got, err, want)
		}
		if problem := compiler.CheckTopics(p, cartTopics); problem == nil || !strings.Contains(problem.Message, want) {
			t.Errorf("%s: CheckTopics = %v, want %q", text, problem, want)
		}
	}
	restricted, _ := compiler.Condition(condition.WithOwnTopics(`topic("/r1/lfit").height > 1`))
	const unknown = "unknown topic `/r1/lfit`: did you mean `/r1/lift`?"
	if problem := compiler.CheckTopics(restricted, cartTopics); problem == nil || problem.Message != unknown {
		t.Errorf("got %v, want %q", problem, unknown)
	}
	p, _ := compiler.Condition(`topic("cut").data < 1`)
	if _, err := p.Test(&condition.Machine{}, cartEnv(), nil); err == nil || !strings.Contains(err.Error(), `topic("/r1/cut") cannot be decoded`) {
		t.Errorf("a short message gives %v", err)
	}
}

func TestTopicErrorsHaveAPlace(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for text, want := range map[string]string{
		`topic("lfit").height > 1`:            "1:7: unknown topic `lfit`: did you mean `lift`?",
		`topic("estop").data`:                 "1:7: unknown topic `estop`: did you mean `/estop`?",
		`topic("secret").x > 1`:               "1:7: the topic `secret` cannot be decoded: no definition of cart_msgs/Secret",
		`fleet_max(topic("lift").hieght) > 1`: "1:25: ",
		`avg_over(topic("lift").load, 1) > 1`: "1:24: ",
		`age(topic("lfit")) > 1`:              "1:11: unknown topic",
		`topic(robot).x > 1`:                  "1:7: `topic` takes the name",
		`first(take(L.forks, 0.5))`:           "must be an integer",
		`topic("").x > 1`:                     "1:7: `` is not the name of a topic",
		`age(topic("lift").height) > 1`:       "`age` takes",
	} {
		p, problem := compiler.Condition(lift(text))
		if problem == nil {
			problem = compiler.CheckTopics(p, cartTopics)
		}
		if problem == nil || !strings.Contains(problem.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, problem, want)
		}
	}
}

func FuzzTopicCondition(f *testing.F) {
	f.Add(lift(`any(L.cells, any(.loads, # < L.state)) || 1 < len(L.tags[0:1]) < L.RAISED`))
	f.Add(lift(`let c = filter(L.cells, .name != L.load); c[L.state % 2].loads[0] in [1] ? L.forks[0] : prev.L.stamp > time`))
	compiler, _ := condition.New(condition.Config{})
	f.Fuzz(func(t *testing.T, text string) {
		p, problem := compiler.Expression(text)
		if problem != nil || p.Operators() != nil {
			return
		}
		fits := compiler.CheckTopics(p, cartTopics) == nil
		_, err := p.AppendValue(nil, &condition.Machine{}, cartEnv())
		if fits && err != nil && strings.Contains(err.Error(), "; expected") {
			t.Errorf("%s fits the topics, but fails: %v", text, err)
		}
	})
}

// Program.Terms cannot name a NaN that is reached through a local or a computed index.
func TestTopicNaNAtRunTimeIsUnknown(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	topic := &player.Topic{Name: "/joints", Type: "cart_msgs/Joints", Encoding: "ros1", Definition: "float64[] at"}
	device := &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic}}
	device.Annotation.Topic = topic
	e := &condition.Env{}
	view.NewRobot(e.Take).Arrive(player.Reading{Device: device, Time: 1, Payload: &iface.TopicData{Data: ros1(2, math.NaN(), 1.0)}})
	test := func(text string) (bool, error) {
		p, problem := compiler.Condition(strings.ReplaceAll(text, "J.", `topic("/joints").`))
		if problem != nil {
			t.Fatal(problem)
		}
		return p.Test(&condition.Machine{}, e, nil)
	}
	for _, text := range []string{
		`J.at[index] > 1`, `J.at[index] > J.at[1]`, `float(first(J.at)) > 1`, `take(J.at, 1)[0] > 1`, `let at = J.at; at[0] > 1`,
	} {
		if _, err := test(text); err == nil || !strings.Contains(err.Error(), "has no value") {
			t.Errorf("%s: %v", text, err)
		}
		if holds, err := test(text + " || J.at[1] == 1"); !holds {
			t.Errorf("%s hides another term: %v", text, err)
		}
	}
	for _, text := range []string{`J.at[index] != J.at[index]`, `let x = J.at[0]; x != x`, `any(J.at, let x = #; x > 0)`, `any(0..1, J.at[#] > 0)`} {
		if holds, err := test(text); !holds {
			t.Errorf("%s is false: %v", text, err)
		}
	}
}
