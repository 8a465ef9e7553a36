package link

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/internal/testing/wiretest"
	"callboard/bridge/multicast"
	"callboard/bridge/overlay"
)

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
			if diff := cmp.Diff([]overlay.Message{head(1)}, b2.expect(t, "frame").messages); diff != "" {
				t.Error(diff)
			}
			if log := b2.log.String(); strings.Count(log, "skipping unknown messages") != 1 {
				t.Errorf("expected one line about skipped messages in:\n%s", log)
			}
			b2.stop()
		})
	}
}
