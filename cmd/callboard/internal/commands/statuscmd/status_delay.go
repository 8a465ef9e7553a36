package statuscmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/internal/deadline"
	"callboard/internal/safetext"
)

// explainAfter is how long status waits for an answer before it asks why there is none.
const explainAfter = time.Second

// explainDelay reports the brokers of config that are behind, unless stop is called first. It asks
// over HTTP, because a broker whose event loop is blocked welcomes no client.
func explainDelay(ctx context.Context, w io.Writer, config callboard.Config) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if !deadline.Pause(ctx, explainAfter) {
			return
		}
		for _, address := range config.Brokers {
			reportBacklog(ctx, w, config, address)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func reportBacklog(ctx context.Context, w io.Writer, config callboard.Config, address string) {
	text, err := cmdclient.CallAPI(ctx, config, address, http.MethodGet, "brokers", nil)
	var brokers []node.Broker
	if err != nil || json.Unmarshal(text, &brokers) != nil {
		return // the command's own request reports a broker that does not answer
	}
	for _, b := range brokers {
		if b.Here && b.IsBehind() {
			fmt.Fprintf(w, "callboard status: waiting for %s: %s\n", safetext.Line(b.ID), describeBacklog(b))
		}
	}
}
