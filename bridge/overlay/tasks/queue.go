package tasks

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/tasks/taskqueue"
)

// taskQueue is a queue at its home. What has come back from a server stands before
// all that nobody had yet; either is in the order of their numbers.
type taskQueue struct {
	name     string
	robot    string // of commands instead: those of one client for one robot
	declared bool
	draining bool // removed from the configuration, but declared until it is empty
	since    api.Instant
	over     bool // it has ended: what servers still have is taken
	limits   api.QueueConfig

	taskqueue.Queue

	servers         taskServers
	inHand          int // tasks that servers have
	accepted, ended uint64
	lately          taskqueue.Rate        // of those that end
	running         *task                 // a command that is being carried out
	rivals          map[api.BrokerID]bool // that declare it, too
}

// stored reports whether its tasks outlive the broker.
func (q *taskQueue) stored() bool { return q.declared || q.robot != "" }

// recorded is its name in records.
func (q *taskQueue) recorded() string {
	if q.robot != "" {
		return ""
	}
	return q.name
}

// Number implements taskqueue.Task.
func (t *task) Number() uint64 { return t.number }

// Size implements taskqueue.Task.
func (t *task) Size() int { return len(t.body) }

// Gone implements taskqueue.Task.
func (t *task) Gone() bool { return t.gone }
