package node

import (
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/internal/wake"
)

// Reconfigure applies a change before any later client message. It may be called before Run.
func (n *Node) Reconfigure(change *api.Reconfigure) {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	if n.started {
		queue.Must(n.queue, item{in: change})
	} else {
		n.broker.Step(n.instant(), change)
	}
}

// SetStandalone sets whether the node's links are unused, so that all robots are local.
func (n *Node) SetStandalone(standalone bool) {
	n.peers.Standalone.Store(standalone)
	wake.Signal(n.robotNews) // the receiver must call RobotNews again
}

// RobotNews returns a channel that is ready when a robot has come, gone or changed; nil
// if other brokers may have robots, too.
func (n *Node) RobotNews() <-chan struct{} {
	if n.peers.IsLinked() {
		return nil
	}
	return n.robotNews
}
