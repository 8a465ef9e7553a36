package node

import (
	"context"
	"maps"
	"slices"
	"sync"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// argumentClaims are the arguments of fleet functions that were admitted, and are not in the matcher yet.
type argumentClaims struct {
	mu     sync.Mutex
	counts map[condition.Argument]int // of subscriptions
}

// claim admits a subscription's arguments beside those that are installed or claimed.
func (c *argumentClaims) claim(matcher *subscribe.Matcher, program *subscribe.Subscription) *protocol.Problem {
	arguments := program.Arguments()
	if len(arguments) == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if refusal := matcher.AdmitArguments(program, slices.Collect(maps.Keys(c.counts))); refusal != nil {
		return refusal
	}
	if c.counts == nil {
		c.counts = map[condition.Argument]int{}
	}
	for _, a := range arguments {
		c.counts[a]++
	}
	return nil
}

func (c *argumentClaims) release(arguments []condition.Argument) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range arguments {
		c.counts[a]--
		if c.counts[a] == 0 {
			delete(c.counts, a)
		}
	}
}

// claimArguments admits a subscription's arguments. After a success, the caller posts the
// subscription and calls releaseArguments.
func (n *Node) claimArguments(ctx context.Context, program *subscribe.Subscription) *protocol.Problem {
	refusal := n.arguments.claim(n.config.Matcher, program)
	if refusal == nil {
		return nil
	}
	installed := make(chan struct{}) // changes in flight may free some
	n.whenInstalled(func() { close(installed) })
	select {
	case <-installed:
		return n.arguments.claim(n.config.Matcher, program)
	case <-n.queue.Ended:
	case <-ctx.Done():
	}
	return refusal
}

// releaseArguments ends the claims of posted subscriptions, once they are installed or refused.
func (n *Node) releaseArguments(programs ...*subscribe.Subscription) {
	var arguments []condition.Argument
	for _, program := range programs {
		arguments = append(arguments, program.Arguments()...)
	}
	if len(arguments) > 0 {
		n.whenInstalled(func() { n.arguments.release(arguments) })
	}
}

// whenInstalled calls f once the matcher reflects all inputs posted so far. It queues twice, because
// the changes of a turn's inputs reach the installer only at the end of their batch.
func (n *Node) whenInstalled(f func()) {
	n.later(func() {
		n.later(func() { n.sets.WhenVisible(f) })
	})
}
