package link

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"callboard/bridge/link/frame"
)

func TestStatusShowsRefusedVersion(t *testing.T) {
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
		// Every release has these keys.
		old.write(piece(pieceHello, must(helloEncoding.Marshal(map[string]any{"protocol": "callboard.link", "version": 4, "id": "b1", "other": true}))))
		old.expect(pieceRefuse, frame.Remedy)
		if got := problem(); !strings.Contains(got, "versions 4 and") || !strings.Contains(got, frame.Remedy) {
			t.Errorf("the status has %q; expected the versions and the remedy", got)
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
