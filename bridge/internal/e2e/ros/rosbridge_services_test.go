package ros

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// TestRosbridgeServices: a program that offers a service is called by others, also by
// those that speak callboard.v1; each call has one answer.
func TestRosbridgeServices(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, nil)
		provider, caller := brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil)
		provider.Offers("/add_two", "rospy_tutorials/AddTwoInts")
		provider.Offers("/sets", "std_srvs/SetBool")

		caller.Say(`{"op":"call_service","id":"c1","service":"add_two","args":{"a":1,"b":2}}`)
		id, args := provider.Called("/add_two")
		if fmt.Sprint(args) != "map[a:1 b:2]" {
			t.Errorf("it is called with %v", args)
		}
		answer := fmt.Sprintf(`{"op":"service_response","id":%q,"service":"/add_two","result":true,"values":{"sum":3}}`, id)
		provider.Say(answer)
		provider.Say(answer) // a second one is no answer
		if m := caller.HearsText(`"service_response"`, `"c1"`); m["service"] != "add_two" || m["result"] != true || brokertest.ValueAt(m, "values", "sum") != 3.0 {
			t.Errorf("the answer is %v", m)
		}

		// A list is in the order of the type's fields; failures have a text or none.
		for _, tt := range []struct{ values, want string }{{`,"values":"no motors"`, "no motors"}, {"", "the service has failed"}} {
			caller.Say(`{"op":"call_service","id":"c2","service":"/sets","args":[true]}`)
			id, args := provider.Called("/sets")
			if fmt.Sprint(args) != "map[data:true]" {
				t.Errorf("it is called with %v", args)
			}
			provider.Say(fmt.Sprintf(`{"op":"service_response","id":%q,"service":"/sets","result":false%s}`, id, tt.values))
			if m := caller.HearsText(`"service_response"`, `"c2"`); m["result"] != false || m["values"] != tt.want {
				t.Errorf("the answer is %v, expected %q", m, tt.want)
			}
		}

		// Who is slow: the caller waits no longer than it says.
		caller.Say(`{"op":"call_service","id":"c3","service":"/sets","args":{"data":true},"timeout":0.05}`)
		if m := caller.HearsText(`"service_response"`, `"c3"`); m["result"] != false {
			t.Errorf("the answer is %v", m)
		}

		// Programs of callboard.v1 request tasks of it, and serve what is called.
		other := brokertest.Speak(t, b, "/ws", nil, "callboard.v1")
		other.Say(`{"op":"hello","client":"other"}`)
		other.Say(`{"op":"request","id":"q1","queue":"add_two","body":{"a":4,"b":5}}`)
		id, _ = provider.Called("/add_two")
		provider.Say(fmt.Sprintf(`{"op":"service_response","id":%q,"service":"/add_two","result":true,"values":{"sum":9}}`, id))
		if m := other.HearsText(`"reply"`, `"q1"`); brokertest.ValueAt(m, "result", "sum") != 9.0 {
			t.Errorf("the answer is %v", m)
		}
		other.Say(`{"op":"serve","id":"s1","queue":"docks"}`)
		caller.Say(`{"op":"call_service","id":"c4","service":"/docks"}`)
		task := other.HearsText(`"task"`, `"s1"`)
		other.Say(fmt.Sprintf(`{"op":"done","task":%q,"body":4}`, task["task"]))
		if m := caller.HearsText(`"service_response"`, `"c4"`); brokertest.ValueAt(m, "values", "data") != 4.0 {
			t.Errorf("the answer is %v", m)
		}

		// What nobody offers any more is not there; what is under way when its provider goes has failed.
		caller.Say(`{"op":"call_service","id":"c5","service":"/add_two","args":{"a":1,"b":2}}`)
		provider.Called("/add_two")
		provider.Close()
		if m := caller.HearsText(`"service_response"`, `"c5"`); m["result"] != false {
			t.Errorf("the answer is %v", m)
		}
		if values, ok := caller.Answer("/add_two", `{}`); ok || values != "Service /add_two does not exist" {
			t.Errorf("the answer is %v", values)
		}
		if values, _ := caller.Answer("/rosapi/services", `{}`); slices.Contains(brokertest.ValueAt(values, "services").([]any), any("/sets")) {
			t.Errorf("the services are %v", values)
		}
	})
}

// TestRosbridgeServiceMistakes: what cannot be offered, and what a token does not allow,
// is told.
func TestRosbridgeServiceMistakes(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "all", Secret: "all", Robots: []string{"*"}, May: []string{"subscribe", "serve", "request"}},
				{Name: "docks", Secret: "docks", Robots: []string{"*"}, May: []string{"serve", "request"}, Queues: []string{"docks"}},
				{Name: "looks", Secret: "looks", Robots: []string{"*"}, May: []string{"subscribe"}},
			}
		})
		as := func(token string) *brokertest.DialectProgram {
			return brokertest.Speak(t, b, "/rosbridge", http.Header{"Authorization": {"Bearer " + token}})
		}
		all, docks, looks := as("all"), as("docks"), as("looks")
		for _, tt := range []struct {
			p    *brokertest.DialectProgram
			op   string
			want string
		}{
			{all, `{"op":"advertise_service","id":"x","service":"/rosapi/topics","type":"rosapi/Topics"}`, "already exists"},
			{all, `{"op":"advertise_service","id":"x","service":"/","type":"std_srvs/Empty"}`, "a name of 0 bytes"},
			{all, `{"op":"advertise_service","id":"x","service":"/a"}`, "type: missing"},
			{docks, `{"op":"advertise_service","id":"x","service":"/pictures","type":"std_srvs/Empty"}`, "does not allow queue"},
			{looks, `{"op":"advertise_service","id":"x","service":"/docks","type":"std_srvs/Empty"}`, "does not allow"},
			{all, `{"op":"service_response","id":7,"service":"/docks","result":true}`, "expected a string"},
		} {
			tt.p.Say(tt.op)
			tt.p.HearsText(`"status"`, `"error"`, tt.want)
		}
		docks.Offers("/docks", "std_srvs/Empty")
		if values, ok := looks.Answer("/docks", "{}"); ok || values != "the token does not allow request" {
			t.Errorf("the answer is %v", values)
		}
		if values, _ := looks.Answer("/rosapi/service_type", `{"service":"/docks"}`); brokertest.ValueAt(values, "type") != "" {
			t.Errorf("who may not call it sees it: %v", values)
		}
		if values, ok := all.Answer("/docks", `[1]`); ok {
			t.Errorf("more arguments than fields are %v", values)
		}
		docks.Say(`{"op":"unadvertise_service","service":"/docks"}`)
		docks.Say(`{"op":"unadvertise_service","service":"/docks"}`)
		if values, ok := docks.Answer("/docks", "{}"); ok || values != "Service /docks does not exist" {
			t.Errorf("the answer is %v", values)
		}
	})
}
