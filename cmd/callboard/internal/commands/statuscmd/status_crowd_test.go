package statuscmd

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

func TestStatusCountsClientsBeyondTheListedOnes(t *testing.T) {
	systemtest.Require(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fleet, err := benchtest.NewFleet(1, 8)
	check(err)
	broker, err := benchtest.Start(context.Background(), fleet, t.TempDir())
	check(err)
	defer broker.Stop()
	url := "ws" + strings.TrimPrefix(broker.URL(), "http") + "/ws"
	dialer := websocket.Dialer{Subprotocols: []string{protocol.Subprotocol}}
	for i := range 1200 {
		hello := protocol.Hello{Op: protocol.OpHello, Client: fmt.Sprint("c", i)}
		if i%10 != 0 {
			hello.Subscriptions = []protocol.Subscription{{ID: "near", Condition: benchtest.Near}}
		}
		socket, _, err := dialer.Dial(url, nil)
		check(err)
		check(socket.WriteJSON(hello))
		for reply := (struct{ Op string }{}); reply.Op != protocol.OpWelcome; {
			check(socket.ReadJSON(&reply))
		}
		check(socket.Close())
	}
	client, err := dialToAsk(t.Context(), callboard.Config{Brokers: []string{url}})
	check(err)
	defer client.Close()
	// The lists of a status are separate requests, so they agree only once nothing changes.
	rig.Of(t).Until("the broker has seen all subscribers leave", func() bool {
		text, err := client.List(t.Context(), "subscriptions")
		check(err)
		return !strings.Contains(string(text), `"attached":true`)
	})
	answers, err := ask(t.Context(), client)
	check(err)
	var out strings.Builder
	env := &cmdutil.Env{Stdout: &out, Getenv: func(string) string { return "" }}
	check(printStatus(env, answers, shown{routes: true}))
	summary, rows, _ := strings.Cut(out.String(), "\n")
	if listed := strings.Count(rows, "\nclient "); !strings.Contains(summary, " clients=1200 ") || listed != 1200 {
		t.Errorf("%d clients are listed after %q; expected 1200", listed, summary)
	}
	if !strings.Contains(rows, "routes=1080 listed=1000") {
		t.Error("the omitted routes are not reported")
	}
	if !strings.Contains(rows, fmt.Sprintf(" listed=%d\n", listedSessions)) {
		t.Errorf("status assumes lists of %d entries, but the broker has another bound", listedSessions)
	}
	script, err := os.ReadFile("../../../../../clients/web/static/page/network.js")
	check(err)
	if !strings.Contains(string(script), fmt.Sprintf("const listedSessions = %d;", listedSessions)) {
		t.Errorf("the web UI does not assume lists of %d entries", listedSessions)
	}
}
