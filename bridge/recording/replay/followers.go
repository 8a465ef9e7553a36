package replay

import (
	"sync"

	"callboard/player/checkpoint"
	"callboard/player/iface"
	"callboard/player/server"
)

// A checkpoint follows so many messages, or so many for each follower if that is more.
const (
	checkpointMessages            = 1024
	checkpointMessagesPerFollower = 16
)

// With several ports, a checkpoint also follows checkpointSpan seconds of the recording. That
// keeps a broker's robots within a few seconds of each other, which its ticks rely on.
const checkpointSpan = 2.0

// followers are the clients that confirm checkpoints. Socket buffers can hold a whole
// recording, so nothing else shows how far a client has read.
type followers struct {
	mu   sync.Mutex
	all  map[server.Client]*follower
	pace checkpoint.Pace
}

type follower struct {
	port    *Port
	request *server.Call    // nil until it has confirmed the last checkpoint
	pace    checkpoint.Pace // in the last reply
}

func (f *follower) reply(pace checkpoint.Pace) {
	f.request.Ack(&iface.Uint32{Value: uint32(pace)})
	f.request = nil
	f.pace = pace
}

// confirm takes a client's request for the next checkpoint.
func (f *followers) confirm(port *Port, request *server.Call) {
	f.mu.Lock()
	defer f.mu.Unlock()
	one, known := f.all[request.Client()]
	if !known {
		one = &follower{port: port}
		f.all[request.Client()] = one
	}
	timedOut := one.request != nil // answering now covers a reply that lost against a timeout
	one.request = request
	if !known || timedOut || one.pace != f.pace {
		one.reply(f.pace)
	}
}

func (f *followers) remove(client server.Client) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.all, client)
}

// announce passes the pace of the next messages to the ports and the followers. It belongs to Run.
func (r *Replay) announce(pace checkpoint.Pace) {
	if pace != r.servedPace {
		r.servedPace = pace
		for _, port := range r.ports {
			server.SetPace(port.pub, pace)
		}
	}
	r.followers.announce(pace)
}

// announce sends a new pace to each follower as soon as it has a request outstanding.
func (f *followers) announce(pace checkpoint.Pace) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if pace == f.pace {
		return
	}
	f.pace = pace
	for _, one := range f.all {
		if one.request != nil {
			one.reply(pace)
		}
	}
}

// interval returns the number of messages between two checkpoints.
func (f *followers) interval() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return max(checkpointMessages, checkpointMessagesPerFollower*len(f.all))
}

// sendCheckpoint sends a checkpoint if all have confirmed the last one. Otherwise it
// returns one that has not, with its port.
func (f *followers) sendCheckpoint() (behind server.Client, at *Port) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for client, one := range f.all {
		if one.request == nil {
			return client, one.port
		}
	}
	for _, one := range f.all {
		one.reply(f.pace)
	}
	return server.Client{}, nil
}

func paceOf(playing bool, speed float64) checkpoint.Pace {
	switch {
	case speed != 0 && playing:
		return 0
	case speed != 0:
		return checkpoint.Paused
	case playing:
		return checkpoint.Waits | checkpoint.Streaming
	}
	return checkpoint.Waits | checkpoint.Paused
}
