package bridge

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/config"
)

func TestNeighbourURLsOutlastARestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "neighbours.json")
	b1 := []config.Neighbour{{ID: "b1"}}
	for _, step := range []struct {
		name       string
		neighbours []config.Neighbour
		announced  map[string]string
		want       []string
	}{
		{"linked", b1, map[string]string{"b1": "ws://one/ws", "b3": "ws://three/ws"}, []string{"ws://one/ws"}},
		{"down", b1, nil, []string{"ws://one/ws"}},
		{"moved", b1, map[string]string{"b1": "ws://new/ws"}, []string{"ws://new/ws"}},
		{"down after moving", b1, nil, []string{"ws://new/ws"}},
		{"removed", nil, nil, nil},
		{"added again", b1, nil, nil},
	} {
		restarted := loadNeighbourURLs(path, slog.New(slog.DiscardHandler))
		if diff := cmp.Diff(step.want, restarted.update(step.neighbours, step.announced)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}
}
