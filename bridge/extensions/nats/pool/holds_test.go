package pool

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"callboard/internal/metric"
)

func TestBrokerWithoutHoldsIsNotAdmitted(t *testing.T) {
	var log strings.Builder
	m := New(Config{Broker: "b1", Metrics: metric.New(), Logger: slog.New(slog.NewTextHandler(&log, nil))})
	beat := func(id string, header nats.Header) {
		m.board.noteHoldsHeader(brokerKey+id, &jetstream.RawStreamMsg{Data: []byte(id), Header: header})
	}
	expect := func(when string, want ...string) {
		t.Helper()
		if got := m.admitted([]string{"b1", "b2", "b3"}); !slices.Equal(got, want) {
			t.Errorf("%s, %v are admitted; expected %v", when, got, want)
		}
	}
	beat("b2", nats.Header{holdsHeader: {"1"}}) // as release 0.8 sends it
	beat("b3", nil)
	expect("at first", "b1", "b2")
	m.board.noteHoldsHeader(brokerKey+"b2", &jetstream.RawStreamMsg{})
	expect("after a beat has expired", "b1", "b2")
	if strings.Count(log.String(), `upgrade that broker to 0.8 or later"`) != 1 || !strings.Contains(log.String(), "member=b3") {
		t.Errorf("expected one line with the advice to upgrade b3 in:\n%s", &log)
	}
	beat("b3", nats.Header{holdsHeader: {poolVersion}})
	expect("after the upgrade", "b1", "b2", "b3")
}
