package node

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/publishing/hosting"
	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

func TestCallsBeforeAttach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		local, matcher := peerstest.Robots(t)
		n, err := New(Config{Matcher: matcher, NewHosting: hosting.New, Overlay: api.Config{ID: "b1"}})
		if err != nil {
			t.Fatal(err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		all := clientapi.Grant{Subscribe: true, Command: true}

		n.Restore(nil)
		resume := n.Drain(t.Context())
		defer resume()
		n.Neighbours().Up("b2", 1)
		n.Neighbours().Down("b2", 1)
		if _, err := n.List(ended, "subscriptions", all); !errors.Is(err, context.Canceled) {
			t.Errorf("List returned %v, want it to wait for Run", err)
		}
		if _, err := n.Command(ended, all, protocol.Command{Robot: "r0", Name: protocol.CommandForget}); !errors.Is(err, context.Canceled) {
			t.Errorf("forget returned %v, want it to wait for Run", err)
		}
		if _, found := n.RemotePlan(ended, "hall", all); found || n.AnyIn(ended, "hall", all) {
			t.Error("a node without robots knows a world")
		}

		n.Attach(local, nil)
		go func() { _ = n.Run(t.Context()) }()
		synctest.Wait()
		const refusal = "the other side of the pair is taking over; send the command there"
		_, err = n.Command(t.Context(), all, protocol.Command{Robot: "r0", Name: "stop"})
		if err == nil || protocol.ProblemOf(err).Message != refusal {
			t.Errorf("a command after Drain returned %v, want %q", err, refusal)
		}
	})
}
