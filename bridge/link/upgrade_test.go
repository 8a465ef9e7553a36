package link

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/link/multicast"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/wiretest"
)

const upgradeAdvice = "upgrade that broker to 0.8 or later"

func TestStatusShowsRefusedRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b2, memory := accepting(t, nil)
		defer b2.stop()
		problem := func() string {
			synctest.Wait()
			all := b2.Status()
			return all[slices.IndexFunc(all, func(s Status) bool { return s.Neighbour.ID == "b1" })].Problem
		}
		old := connect(t, memory, "b2")
		defer old.conn.Close()
		old.write(helloPiece(func(h *hello) { h.Fragments, h.Receipts = false, false }))
		old.expect(pieceRefuse, upgradeAdvice)
		if got := problem(); !strings.Contains(got, `broker "b1" runs a release before 0.8; `+upgradeAdvice) {
			t.Errorf("the status has %q; expected the advice to upgrade b1", got)
		}

		upgraded := connect(t, memory, "b2")
		defer upgraded.conn.Close()
		upgraded.write(helloPiece(nil))
		upgraded.expect(pieceHello, "b2")
		upgraded.write(beginning)
		b2.expect(t, "up")
		if got := problem(); got != "" {
			t.Errorf("after the upgrade, the status still has %q", got)
		}
	})
}

func TestNeighbourOfALaterRelease(t *testing.T) {
	for _, route := range []string{"tcp", "segment"} {
		bubble(t, route, func(t *testing.T) {
			b2, memory := accepting(t, func(c *Config) {
				if route == "segment" {
					c.Segments = []Segment{{Group: newLossyNet(1, 0).join()}}
				}
			})
			s := connect(t, memory, "b2")
			defer s.conn.Close()
			// Literal keys pin the hello.
			s.write(piece(pieceHello, must(helloEncoding.Marshal(map[string]any{
				"protocol": "callboard.link", "oldest": spoken.Newest, "version": spoken.Newest + 1, "id": "b1", "to": "b2",
				"attempt": 1, "max_frame": 1 << 20, "heartbeat": 1_000_000, "groups": []string{testGroup.String()}, "new": true,
				"fragments": true, "receipts": true,
			}))))
			s.expect(pieceHello, "b2")
			s.write(beginning)
			b2.expect(t, "up")
			s.write(piece(200, []byte("new")))
			if route == "segment" {
				s.write(piece(pieceStream, []byte{200, 1}), piece(pieceStream, append((&multicast.Join{Room: 1}).Append(nil), 7)))
			}
			known := framePiece(t, head(1))[pieceHead+1:]
			s.write(piece(pieceFrame, slices.Concat([]byte("\x82"+wiretest.UnknownMessage), wiretest.WithField(known))))
			if diff := cmp.Diff([]api.Message{head(1)}, b2.expect(t, "frame").messages); diff != "" {
				t.Error(diff)
			}
			if log := b2.log.String(); strings.Count(log, "skipping unknown messages") != 1 {
				t.Errorf("expected one line about skipped messages in:\n%s", log)
			}
			b2.stop()
		})
	}
}
