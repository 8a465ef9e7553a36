package node

import (
	"context"
	"fmt"
	"time"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Task does what a client says of tasks.
func (n *Node) Task(ctx context.Context, c uint64, m any) error {
	conn := api.Conn(c)
	var in api.Input
	switch m := m.(type) {
	case *protocol.Serve:
		s := &api.Serve{Conn: conn, ID: m.ID, Queue: m.Queue, AtOnce: 1}
		if m.AtOnce != nil {
			s.AtOnce = int(*m.AtOnce)
		}
		in = s
	case *protocol.Unserve:
		in = &api.Unserve{Conn: conn, ID: m.ID}
	case *protocol.Request:
		r := &api.RequestTask{Conn: conn, ID: m.ID, Queue: m.Queue, Key: m.Key, Body: m.Body}
		if m.TTL != nil {
			r.TTL = lifetime(*m.TTL)
		}
		in = r
	case *protocol.Command:
		body, issued, err := n.commands.EncodeTask(ctx, *m)
		if err != nil {
			return fmt.Errorf("encoding a command: %w", err)
		}
		in = &api.RequestTask{Conn: conn, ID: m.ID, Robot: m.Robot, Key: m.Key, Body: body, TTL: lifetime(m.TTL), Age: lifetime(time.Since(issued).Seconds())}
	case *protocol.Cancel:
		in = &api.CancelTask{Conn: conn, Key: m.Key}
	case *protocol.Done:
		switch {
		case m.Progress != nil:
			in = &api.ProgressTask{Conn: conn, Task: m.Task, Body: m.Progress}
		case m.Error != nil:
			in = &api.DoneTask{Conn: conn, Task: m.Task, Failed: true, Message: m.Error.Message}
		default:
			in = &api.DoneTask{Conn: conn, Task: m.Task, Body: m.Body}
		}
	default:
		return fmt.Errorf("node: a %T is not about tasks", m)
	}
	return queue.PostBody(n.queue, ctx, item{in: in}, len(protocol.Body(m)))
}

// lifetime is a time in s as the state machine has it; 0 is its default.
func lifetime(seconds float64) api.Duration {
	return api.Duration(min(seconds, protocol.MaxTTL) * float64(api.Second))
}
