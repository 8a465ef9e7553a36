package reset

import (
	"fmt"
	"testing"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

func TestDecide(t *testing.T) {
	refusal := &protocol.ErrorInfo{Code: protocol.Conflict}
	members := []Member{
		{Name: "a0", World: "a", Broker: "x", IsSimulated: true},
		{Name: "a1", World: "a", Broker: "y", IsSimulated: true},
		{Name: "real", World: "a", Broker: "z", Refusal: refusal},
		{Name: "b0", World: "b", Broker: "x", IsSimulated: true},
		{Name: "d0", World: "d", Broker: "x", IsSimulated: true},
		{Name: "d1", World: "d", Broker: "down", IsSimulated: true, IsAbsent: true, Refusal: refusal},
	}
	for _, c := range []struct {
		pattern string
		token   []string
		want    string
	}{
		{"a0", nil, `a map[x:[a0] y:[]] "" 0;`},
		{"a*", nil, `a map[x:[a0] y:[a1]] "all" 0;`},
		{"b0", nil, `b map[x:[b0]] "objects" 0;`},
		{"*", []string{"b*"}, `b map[x:[b0]] "" 1;`},
		{"*", []string{"a0"}, `a0 forbidden;`},
		{"a*", []string{"a?"}, `a0 forbidden;a1 forbidden;`},
		{"real", nil, `real conflict;`},
		{"d*", nil, `d map[x:[d0]] "" 0;d1 conflict;`},
	} {
		plans, refused := Decide(protocol.Command{Robot: c.pattern, Name: protocol.CommandReset}, clientapi.Grant{Robots: c.token}, members)
		got := ""
		for _, p := range plans {
			got += fmt.Sprintf("%s %v %q %d;", p.World, p.Robots, p.Models, len(p.Warnings))
		}
		for _, r := range refused {
			got += fmt.Sprintf("%s %s;", r.Robot, r.Error.Code)
		}
		if got != c.want {
			t.Errorf("%s with a token for %q gave %s; want %s", c.pattern, c.token, got, c.want)
		}
	}
}
