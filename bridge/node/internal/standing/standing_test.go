package standing

import (
	"context"
	"testing"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/node/internal/stored"
	"callboard/subscribe/protocol"
)

func storeAtOnce(_ context.Context, store func() uint64) error {
	store()
	return nil
}

func TestHoldSurvivesRestartAndIsShared(t *testing.T) {
	store := stored.New(storeAtOnce)
	restart := func() *Orders {
		orders := New(Config{Network: peerstest.Alone(t), Book: new(holds.Book), Store: store, Commandable: func() []string { return nil }})
		orders.Restore()
		return orders
	}
	first := restart()
	first.BeginPattern(first.Accept(protocol.Command{Robot: "r*", Name: protocol.CommandHold}, sender.Sender{Name: "ann"}, clientapi.Grant{}))
	if warnings := first.Settle(t.Context()); warnings != nil {
		t.Fatal(warnings)
	}
	peerstest.ExpectAnswer(t, restart().Network, &question{Orders: orderNews{HasOrders: true}}, `{"robots":null,"orders":{"has_orders":true}}`, `"r*"`)
}
