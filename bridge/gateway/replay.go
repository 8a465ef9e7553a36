package gateway

import (
	"callboard/internal/deadline"
	"callboard/player"
	"callboard/player/checkpoint"
	"callboard/player/client"
	"callboard/player/server"
)

// SetPace passes on the pace of a replay, so that programs get the rounds of a direct connection.
func (r *remote) SetPace(waits, streaming bool) {
	var pace checkpoint.Pace
	if waits {
		pace |= checkpoint.Waits
	}
	if streaming {
		pace |= checkpoint.Streaming
	}
	r.isWaitingReplay.Store(waits)
	for _, robot := range r.robots {
		server.SetPace(robot.pub, pace)
	}
}

// Room returns nil if all programs have room for readings, or else a channel that is closed
// when that may have changed.
func (r *remote) Room() <-chan struct{} {
	for _, robot := range r.robots {
		if room := server.Room(robot.pub); room != nil {
			return room
		}
	}
	return nil
}

// needsOwnConnection reports whether a request's reply could queue after readings that wait for
// the requesting program. A checkpoint must queue there.
func (r *remote) needsOwnConnection(h player.Header) bool {
	isCheckpoint := h.Interf == player.InterfaceLog && h.Subtype >= checkpoint.Subtype && h.Subtype <= checkpoint.NewConsumer
	return r.isWaitingReplay.Load() && !isCheckpoint
}

// askAside passes a request to a replay, and returns once it is answered. A replay has no motion to own.
func (r *robot) askAside(c *server.Call, h player.Header) {
	g := r.remote.gateway
	ctx, cancel := deadline.Context(g.stop, patience)
	defer cancel()
	var err error
	if g.confirm != nil {
		err = g.confirm(ctx)
	}
	var reply client.Reply
	if err == nil {
		reply, err = r.remote.client.Load().PassAside(ctx, h, c.Body)
	}
	if err != nil {
		r.counters.failed(&r.counters.requests, err)
		c.Nack(nil)
		return
	}
	c.Reply(reply.Header, reply.Body)
}
