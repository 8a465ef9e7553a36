//go:build linux

package conformance

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/gorilla/websocket"
)

// controller returns the command line of a program in a library's folder.
func controller(t testing.TB, language, name string) []string {
	t.Helper()
	var cmd *exec.Cmd
	switch language {
	case "go":
		cmd = built(t, "../go/"+name)
	case "js":
		cmd = systemtest.Node(t, "../js/"+name+".js")
	case "python":
		cmd = pythonCommand(t, "../python/"+name+".py")
	}
	return append([]string{"env", "PYTHONPATH=../python"}, cmd.Args...)
}

// twoSteps serves a step with 1,000 notifications, checks the commands of the second,
// and answers them with last. If last is empty, it drops the connection.
func twoSteps(t *testing.T, last string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		socket, err := (&websocket.Upgrader{Subprotocols: []string{protocol.Subprotocol}}).Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer socket.Close()
		send := func(text string) { _ = socket.WriteMessage(websocket.TextMessage, []byte(text)) }
		for first := true; ; {
			var m protocol.Step
			switch err := socket.ReadJSON(&m); {
			case err != nil:
				return
			case m.Op == protocol.OpHello:
				send(`{"op":"welcome","protocol":2,"broker":"b","session":"s","attachment":1,"heartbeat":60}`)
			case m.Op == protocol.OpStep && first:
				first = false
				for i := range 1000 {
					send(fmt.Sprintf(`{"op":"notify","source":"b","seq":%d,"robot":"r0","subscriptions":[{"id":"a"}]}`, i+1))
				}
				send(`{"op":"stepped","step":1,"time":0.1,"done":false}`)
			case m.Op == protocol.OpStep:
				want := []protocol.StepCommand{
					{Robot: "r0", Name: "velocity", Args: []any{1.0, 0.0, -1.0}},
					{Robot: "r1", Name: "stop", Interface: "position2d", Index: new(0)},
				}
				if diff := cmp.Diff(want, m.Commands, cmpopts.EquateEmpty()); diff != "" {
					t.Errorf("commands (-want +got):\n%s", diff)
				}
				if last == "" {
					return
				}
				send(last)
			}
		}
	}
}

func TestLockstep(t *testing.T) {
	t.Parallel()
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			args := append(controller(t, l.name, "testdata/stepper"), "0")
			for _, c := range []struct{ name, last, want string }{
				{"done", `{"op":"stepped","step":2,"time":0.2,"done":true}`, "2 0.2 0\n"},
				{"limited", `{"op":"stepped","step":2,"time":0.2,"done":true,"limited":[{"robot":"r0","limited_by":["clear"]}]}`, "r0 is limited by clear\n"},
				{"refused", `{"op":"stepped","step":2,"time":0.2,"done":true,"errors":[{"index":1,"code":"not_found","message":"absent"}]}`, `command "stop" for robot "r1": absent`},
				{"held", `{"op":"stepped","step":2,"time":0.2,"done":true,"errors":[{"index":0,"code":"conflict","message":"the robot is held by ada"}]}`, "2 0.2 0\n"},
				{"error", `{"op":"error","code":"bad_message","message":"no simulation"}`, "no simulation"},
				{"gap", `{"op":"gap","source":"b","from":1001,"to":1002}`, "from b are missing"},
				{"malformed", `{"op":"stepped","step":0,"time":0.2}`, "expected a positive integer"},
				{"lost", "", "was lost"},
			} {
				t.Run(c.name, func(t *testing.T) {
					server := httptest.NewServer(twoSteps(t, c.last))
					defer server.Close()
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					cmd := exec.CommandContext(ctx, args[0], args[1:]...)
					cmd.Env = append(os.Environ(), "CALLBOARD_URL="+server.URL)
					out, err := cmd.CombinedOutput()
					if ctx.Err() != nil || (err == nil) != (c.name == "done" || c.name == "limited" || c.name == "held") || !strings.Contains(string(out), "1 0.1 1000\n") || !strings.Contains(string(out), c.want) {
						t.Errorf("exit: %v; want a whole first step and %q, got:\n%s", err, c.want, out)
					}
				})
			}
		})
	}
}
