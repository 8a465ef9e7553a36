package condition_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

const anyError = `any(topic("/diagnostics").components, .level >= 2)`

var diagnosticsTopic = &player.Topic{Name: "/diagnostics", Type: "diagnostic_msgs/DiagnosticArray", Encoding: "ros1", Definition: `DiagnosticStatus[] status
================================================================================
MSG: diagnostic_msgs/DiagnosticStatus
byte level
string name
string hardware_id
`}

// diagnosticsMessage encodes statuses that are written as NAME:HARDWARE:LEVEL.
func diagnosticsMessage(statuses ...string) []byte {
	data := ros1(len(statuses))
	for _, status := range statuses {
		parts := strings.Split(status, ":")
		data = append(data, ros1(parts[2][0]-'0', parts[0], parts[1])...)
	}
	return data
}

func TestComponents(t *testing.T) {
	var crowd []string
	for i := range 4097 {
		crowd = append(crowd, fmt.Sprintf("c%d::0", i))
	}
	compiler, _ := condition.New(condition.Config{})
	program, problem := compiler.Condition(anyError)
	if problem != nil {
		t.Fatal(problem)
	}
	for name, c := range map[string]struct {
		messages []string // one a second
		want     string
	}{
		"another node is healthy":      {[]string{"motor::2", "lidar::0", ""}, "true"},
		"it recovers":                  {[]string{"motor::2", "lidar::0", "motor::0"}, "false"},
		"one name on two devices":      {[]string{"camera:a:2", "camera:b:0"}, "true"},
		"twice in a message":           {[]string{"motor::2 motor::0"}, "true"},
		"it learns its hardware":       {[]string{"camera:none:2", "camera:a:0"}, "false"},
		"another never does":           {[]string{"camera:a:0", "camera:none:2", "camera:a:0"}, "true"},
		"an invalid message":           {[]string{"motor::2", "invalid"}, "cannot be decoded"},
		"after an invalid message":     {[]string{"motor::2", "invalid", "lidar::0"}, "true"},
		"after a reconnect":            {[]string{"motor::2", "reconnect", "reconnect", "lidar::0"}, "true"},
		"it is gone after a reconnect": {[]string{"motor::2", "reconnect", "", "", "", "", "", "", "lidar::0"}, "false"},
		"too many":                     {[]string{strings.Join(crowd, " "), "lidar::0"}, "over 4096 components"},
	} {
		e := &condition.Env{}
		robot := view.NewRobot(e.Take)
		device := &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic}, Annotation: player.Annotation{Topic: diagnosticsTopic}}
		for i, message := range c.messages {
			data := []byte{1}
			if message == "reconnect" {
				robot.Down()
				continue
			} else if message != "invalid" {
				data = diagnosticsMessage(strings.Fields(message)...)
			}
			robot.Arrive(player.Reading{Device: device, Time: float64(i), Payload: &iface.TopicData{Data: data}})
		}
		holds, err := program.Test(&condition.Machine{}, e, nil)
		if got := fmt.Sprint(holds, err); !strings.Contains(got, c.want) || err != nil && c.want == "false" {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestComponentsAreChecked(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	topics := append([]*player.Topic{diagnosticsTopic}, cartTopics...)
	for text, want := range map[string]string{
		anyError: "<nil> []",
		`topic("/diagnostics").components[9].name == "a"`:      "<nil> []",
		`any(topic("/diagnostics").status, .level >= 2)`:       "any healthy node hides",
		`any(topic("/diagnostics").components, .levle >= 2)`:   "did you mean `level`",
		`any(topic("/diagnostics").component, .level >= 2)`:    "did you mean `components`",
		`any(topic("/r1/lift").components, .level >= 2)`:       "has no `components`",
		`let d = topic("/diagnostics"); len(d.components) > 1`: "<nil> []",
	} {
		program, problem := compiler.Condition(text)
		if problem != nil {
			t.Fatal(problem)
		}
		if got := fmt.Sprint(compiler.CheckTopics(program, topics), program.Warnings()); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
