// Package poll asks several brokers at once.
package poll

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"callboard/bridge/overlay/api"
)

// Timeout is how long other brokers have to answer.
const Timeout = 2 * time.Second

// Ask puts to each broker the question that it has for it, unless that is nil. It returns the
// answers that arrive in time.
func Ask[T, Q any](ctx context.Context, brokers []api.BrokerID, questionFor func(api.BrokerID) *Q,
	ask func(context.Context, api.BrokerID, string, *Q) (json.RawMessage, error)) map[api.BrokerID]T {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	answers := map[api.BrokerID]T{}
	var asking sync.WaitGroup
	var mu sync.Mutex
	for _, id := range brokers {
		if q := questionFor(id); q != nil {
			asking.Go(func() {
				var answer T
				if body, err := ask(ctx, id, "", q); err == nil && json.Unmarshal(body, &answer) == nil {
					mu.Lock()
					defer mu.Unlock()
					answers[id] = answer
				}
			})
		}
	}
	asking.Wait()
	return answers
}
