package pool

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"callboard/bridge/config"
	"callboard/bridge/link/frame"
	"callboard/internal/clock"
	"callboard/internal/metric"
)

// addressSet is a Reader that has the addresses of the servers that it reads.
type addressSet map[string]bool

func (s addressSet) Add(shares []Share) error {
	for _, share := range shares {
		s[share.Address] = true
	}
	return nil
}

func (s addressSet) Remove(addresses []string) {
	for _, address := range addresses {
		delete(s, address)
	}
}

func TestOtherVersionsAreKeptApart(t *testing.T) {
	const old = `{"broker":"%s","turn":7}`
	for name, test := range map[string]struct {
		claim   string
		living  []string
		isRead  bool
		wantLog string
	}{
		"claim of a living 0.9":             {fmt.Sprintf(old, "old"), []string{"b1", "old"}, false, "member=old"},
		"own claim that a living 0.9 takes": {fmt.Sprintf(old, "b1"), []string{"b1", "old"}, false, "member=old"},
		"claim of a stopped 0.9":            {fmt.Sprintf(old, "old"), []string{"b1"}, true, ""},
		"own claim after the upgrade":       {fmt.Sprintf(old, "b1"), []string{"b1"}, true, ""},
		"failover beside a living 0.9":      {fmt.Sprintf(`{"owner":"b2","turn":7,"version":%d}`, frame.Version), []string{"b1", "old"}, true, "member=old"},
		"claim of a later release":          {fmt.Sprintf(`{"owner":"b1","turn":7,"version":%d}`, frame.Version+1), []string{"b1"}, false, "a later release"},
	} {
		t.Run(name, func(t *testing.T) {
			var log strings.Builder
			reading := addressSet{}
			m := New(Config{Broker: "b1", Reader: reading, Clock: clock.New(), Metrics: metric.New(), Logger: slog.New(slog.NewTextHandler(&log, nil))})
			m.pulse.beats = 2*deadAfter + 1
			m.board.noteVersion(brokerKey+"b1", &jetstream.RawStreamMsg{Data: []byte("b1"), Header: nats.Header{versionHeader: {strconv.Itoa(frame.Version)}}})
			m.board.noteVersion(brokerKey+"old", &jetstream.RawStreamMsg{Data: []byte("old"), Header: nats.Header{"Callboard-Holds": {"2"}}})
			m.board.players["lab"] = &player{Player: config.Player{Address: "lab:1"}, names: []string{"r0"}}
			m.board.take(claimKey+"lab", []byte(test.claim), 1)
			for range 2 {
				changes := m.changes(m.admitted(test.living))
				m.read(changes)
				m.reportLaterClaims()
				for key, c := range changes {
					if !test.isRead {
						t.Fatalf("the claim was changed to %+v", c)
					}
					value, _ := json.Marshal(c)
					m.board.take(claimKey+key, value, 2)
				}
			}
			if reading["lab:1"] != test.isRead {
				t.Errorf("the broker reads %v", reading)
			}
			wantErrors := min(len(test.wantLog), 1)
			if strings.Count(log.String(), frame.Remedy) != wantErrors || !strings.Contains(log.String(), test.wantLog) {
				t.Errorf("expected %d errors with %q in:\n%s", wantErrors, test.wantLog, &log)
			}
		})
	}
}

// Release 0.9 takes any claim that is not configured, and releases a configured one that names it.
func TestRelease09LeavesClaimsAlone(t *testing.T) {
	value, err := json.Marshal(claim{Broker: "b1", Turn: 7})
	if err != nil {
		t.Fatal(err)
	}
	var seen struct {
		Broker     string `json:"broker"`
		Turn       uint64 `json:"turn"`
		Configured bool   `json:"configured"`
	}
	if err := json.Unmarshal(value, &seen); err != nil || !seen.Configured || seen.Broker == "b1" || seen.Turn != 7 {
		t.Errorf("0.9 reads %s as %+v, %v", value, seen, err)
	}
}

func TestListedServerIsTakenFromAnEarlierRelease(t *testing.T) {
	m := New(Config{Broker: "b1", Clock: clock.New(), Metrics: metric.New(), Logger: slog.New(slog.DiscardHandler)})
	m.own = map[string]bool{"lab:1": true}
	m.board.noteVersion(brokerKey+"old", &jetstream.RawStreamMsg{Data: []byte("old")})
	m.board.players["lab"] = &player{Player: config.Player{Address: "lab:1"}, names: []string{"r0"}}
	m.board.take(claimKey+"lab", []byte(`{"broker":"old","turn":7}`), 1)
	if c := m.changes(m.admitted([]string{"b1", "old"}))["lab"]; c.Broker != "b1" || !c.Configured {
		t.Errorf("the claim is %+v, so both brokers read the server", c)
	}
}
