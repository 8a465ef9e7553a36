package clientcmd

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/internal/deadline"
	"callboard/internal/phrase"
	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// totalDelay precedes each count, so that robots that appear together are counted together.
const totalDelay = time.Second

// robotTotal counts the robots that a watch covers. The number in subscribed may be lower: a broker
// sends it before the first match, without waiting for other brokers. It is safe for concurrent use.
type robotTotal struct {
	patterns []string
	outdated chan struct{} // holds one

	mu            sync.Mutex
	covered       []string // sorted
	withoutDevice int      // robots that a blind line reports as lacking a device
}

func newRobotTotal(patterns []string) *robotTotal {
	return &robotTotal{patterns: patterns, outdated: make(chan struct{}, 1)}
}

// noteRobot asks for another count if a robot is new.
func (t *robotTotal) noteRobot(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, isKnown := slices.BinarySearch(t.covered, name)
	if !isKnown && subscribe.MatchesAny(t.patterns, name) {
		signal(t.outdated)
	}
}

func (t *robotTotal) noteBlindness(causes []callboard.BlindCause) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.withoutDevice = 0
	for _, cause := range causes {
		if cause.Cause == string(condition.NoDevice) {
			t.withoutDevice += len(cause.Robots)
		}
	}
}

// report calls note whenever the total differs from the number that was reported last, until ctx ends.
func (t *robotTotal) report(ctx context.Context, client *callboard.Client, reported int, note func(string, ...any)) {
	for deadline.Pause(ctx, totalDelay) {
		robots, err := cmdclient.ListRobots(ctx, client)
		if err != nil {
			continue // the watch reports a lost connection itself
		}
		if total, isNews := t.update(robots, reported); isNews {
			isSplit, err := hasSplitRegistry(ctx, client)
			if err != nil {
				continue
			}
			if isSplit {
				note("the brokers use different registries, so some of their robots cannot match; see callboard status")
			} else {
				note("watching %s in total", phrase.Plural(total, "robot"))
			}
			reported = total
		}
		select {
		case <-t.outdated:
		case <-ctx.Done():
		}
	}
}

// hasSplitRegistry reports whether the brokers of a network use several registries. The list of robots
// then includes some that no subscription finds.
func hasSplitRegistry(ctx context.Context, client *callboard.Client) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime)
	defer cancel()
	list, _, err := client.ListPartial(ctx, "brokers")
	if err != nil {
		return false, err
	}
	var brokers []struct {
		Registry string `json:"registry"`
	}
	if err := json.Unmarshal(list, &brokers); err != nil {
		return false, err
	}
	holders := map[string]bool{}
	for _, b := range brokers {
		if b.Registry != "" {
			holders[b.Registry] = true
		}
	}
	return len(holders) > 1, nil
}

// update counts a list of robots. The total is no news if only robots without a device are missing from reported.
func (t *robotTotal) update(robots []node.Robot, reported int) (total int, isNews bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.covered = cmdclient.Covered(cmdclient.RobotNames(robots), t.patterns, nil)
	total = len(t.covered)
	return total, total != reported && total != reported+t.withoutDevice
}
