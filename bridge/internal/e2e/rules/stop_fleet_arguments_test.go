package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func TestRefusalNamesTheClientsThatKeepFleetArguments(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		tokens := tokenTables(r, "ada", "bob", "limited") + "robots = [\"r0\"]\n"
		brokers := r.Row(r.Player(&rig.Robot{}).Table("r0")+tokens, tokens)
		time.Sleep(3 * time.Second)
		connect := func(broker int, token, id string) *callboard.Client {
			config := callboard.Config{Brokers: []string{brokers[broker].URL}, Token: token, Client: id, Handle: func(callboard.Event) {}}
			client, err := r.Connect(t.Context(), config)
			r.Must(err)
			t.Cleanup(client.Close)
			return client
		}
		arguments := 0
		subscribe := func(client *callboard.Client, count int) (err error) {
			for i := 0; i < count && err == nil; i++ {
				arguments++
				condition := fmt.Sprintf("fleet_count(position.x > %d) > 0", arguments)
				_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: fmt.Sprint("s", arguments), Condition: condition})
			}
			return err
		}
		killed := connect(0, "ada", "killed")
		r.Must(subscribe(killed, 20))
		killed.Close()
		far := connect(1, "ada", "far")
		r.Must(subscribe(far, 10))
		far.Close()
		moved := connect(1, "ada", "moved")
		r.Must(subscribe(moved, 4))
		moved.Close()
		connect(0, "ada", "moved").Close()
		time.Sleep(15 * time.Second) // b1 drops that session after a lease, and b0 its route after another
		r.Must(subscribe(connect(0, "bob", "running"), 30))

		ada := connect(0, "ada", "new")
		const all = `"killed" (absent at b0) has 20, "far" (at b1, perhaps connected) has 10, "running" of token "bob" (connected at b0) has 30, ` +
			`"moved" (at no reachable broker, so it must expire) has 4; to remove`
		if refusal := fmt.Sprint(subscribe(ada, 1)); !strings.Contains(refusal, all) {
			t.Errorf("a token for all robots got: %s", refusal)
		}
		if refusal := subscribe(connect(0, "limited", "guest"), 1); refusal == nil || strings.Contains(refusal.Error(), "killed") {
			t.Errorf("a limited token got: %v", refusal)
		}

		connect(0, "ada", "killed").Close() // as the refusal advises
		connect(1, "ada", "far").Close()
		time.Sleep(time.Second)
		r.Must(subscribe(ada, 30))
	})
}
