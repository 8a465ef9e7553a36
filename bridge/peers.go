package bridge

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/internal/safefile"
)

// neighbourURLs keeps the WebSocket URLs of the configured neighbours in a file. The configuration
// has only their link addresses, and a neighbour's web UI must be accepted after a restart too,
// while that neighbour is down.
type neighbourURLs struct {
	path string
	log  *slog.Logger

	mu   sync.Mutex
	byID map[string]string
}

func loadNeighbourURLs(path string, log *slog.Logger) *neighbourURLs {
	n := &neighbourURLs{path: path, log: log}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &n.byID)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the neighbours' URLs: a neighbour's web UI is refused until its link is up", "error", err)
	}
	return n
}

// update stores the announced URLs of neighbours, and forgets brokers that are no longer neighbours.
// It returns the URLs of all neighbours.
func (n *neighbourURLs) update(neighbours []config.Neighbour, announced map[string]string) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	byID := map[string]string{}
	for _, neighbour := range neighbours {
		if url, ok := announced[neighbour.ID]; ok {
			byID[neighbour.ID] = url
		} else if url, ok := n.byID[neighbour.ID]; ok {
			byID[neighbour.ID] = url
		}
	}
	if !maps.Equal(byID, n.byID) {
		n.byID = byID
		if err := n.save(); err != nil {
			n.log.Warn("cannot store the neighbours' URLs: after a restart, a neighbour's web UI is refused until its link is up", "error", err)
		}
	}
	return slices.Collect(maps.Values(byID))
}

func (n *neighbourURLs) save() error {
	text, err := json.Marshal(n.byID)
	if err != nil {
		return err
	}
	return safefile.Replace(n.path, text)
}

// peers returns the WebSocket URLs of the network's brokers.
func (b *Bridge) peers(ctx context.Context) []string {
	l := b.life.Load()
	if l == nil {
		return nil
	}
	announced := l.node.Addresses(ctx)
	stored := b.neighbourURLs.update(b.settings.Load().Neighbours, announced)
	return slices.AppendSeq(stored, maps.Values(announced))
}

// trackNeighbourURLs updates the stored URLs each heartbeat, since both brokers may fail before a web UI asks.
func (b *Bridge) trackNeighbourURLs(ctx context.Context) {
	ticker := time.NewTicker(seconds(b.config.Config.Broker.Heartbeat))
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if len(b.settings.Load().Neighbours) > 0 {
				b.peers(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}
