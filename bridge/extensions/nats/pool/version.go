package pool

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/link/frame"
	"callboard/bridge/store/migration"

	"github.com/nats-io/nats.go/jetstream"
)

// versionHeader has the frame.Version of a beat's sender.
const versionHeader = "Callboard-Version"

// plainClaim is a claim without its JSON methods.
type plainClaim claim

// storedClaim is a claim as the bucket has it. Releases up to 0.9 stored the last three fields,
// and know no version. They never take a configured claim, so each claim poses as one.
type storedClaim struct {
	plainClaim
	Version       uint64   `json:"version"`
	OldBroker     string   `json:"broker"`
	OldConfigured bool     `json:"configured"`
	OldValues     []string `json:"owed,omitempty"`
}

// MarshalJSON writes the claim with this broker's version.
func (c claim) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedClaim{plainClaim: plainClaim(c), Version: frame.Version, OldBroker: "(a later release)", OldConfigured: true})
}

// parseClaim reads a claim of any release. key names its server.
func parseClaim(key string, value []byte) (claim, error) {
	var stored storedClaim
	err := json.Unmarshal(value, &stored)
	c := claim(stored.plainClaim)
	c.version = stored.Version
	if stored.Version == 0 {
		c.Broker = stored.OldBroker
		c.Configured = stored.OldConfigured
		c.Values = migration.Claim(stored.OldValues, addressOf(key))
	}
	return c, err
}

// noteVersion records whether the sender of a beat speaks another version.
func (b *Board) noteVersion(key string, m *jetstream.RawStreamMsg) {
	if strings.HasPrefix(key, brokerKey) && len(m.Data) > 0 { // the marker of an expired beat is empty
		b.hasOtherVersion[string(m.Data)] = m.Header.Get(versionHeader) != strconv.Itoa(frame.Version)
	}
}

// admitted returns the living brokers of this version. It puts the others into m.refused, and logs each once.
func (m *Member) admitted(living []string) (brokers []string) {
	m.refused = nil
	for _, id := range living {
		if m.board.hasOtherVersion[id] && id != m.config.Broker {
			m.refused = append(m.refused, id)
		} else {
			brokers = append(brokers, id)
		}
	}
	if m.pulse.beats <= 2*deadAfter { // the bucket may still have had beats from before an upgrade
		return brokers
	}
	for _, id := range m.refused {
		if !slices.Contains(m.reported, id) {
			m.log.Error("a broker of the pool speaks another protocol version, so it shares no Player servers with this one; "+frame.Remedy, "member", id)
		}
	}
	m.reported = m.refused
	return brokers
}

// isForeign reports whether a claim belongs to brokers of another version. That of an earlier
// one can be taken once they have all stopped. That of a later one may have holds that this one cannot read.
func (m *Member) isForeign(c claim) bool {
	isEarlier := c.revision != 0 && c.version < frame.Version
	return c.version > frame.Version || isEarlier && len(m.refused) > 0
}

// reportLaterClaims logs once that a later release has written claims.
func (m *Member) reportLaterClaims() {
	for key := range m.board.players {
		if m.board.claims[key].version > frame.Version && !m.hasReportedClaims {
			m.log.Error("a later release has claimed Player servers of the pool, so this broker does not read them; " + frame.Remedy)
			m.hasReportedClaims = true
		}
	}
}
