package tasks

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// serve has a client do the tasks of a queue. If nobody has the queue, it lives here
// from now on.
func (e *taskEdge) serve(in *api.Serve) {
	p := e.client(in.Conn, in.ID)
	switch {
	case p == nil:
		return
	case p.serves[in.ID] != nil:
		e.Fail(in.Conn, in.ID, protocol.Conflict, "the id %q is in use", api.Clip(in.ID))
		return
	case len(p.serves) >= maxServes:
		e.Fail(in.Conn, in.ID, protocol.Overloaded, "this connection serves %d queues, which is the limit", len(p.serves))
		return
	case e.directory.where(in.Queue) == "" && len(e.home.queues) >= maxQueues:
		e.Fail(in.Conn, in.ID, protocol.Overloaded, "this broker hosts %d queues, which is the limit", len(e.home.queues))
		return
	}
	p.serves[in.ID] = &api.TaskServe{ID: in.ID, Queue: in.Queue, AtOnce: uint64(max(1, min(in.AtOnce, maxAtOnce)))}
	e.tellServing(p)
}

// unserve has it get no further tasks.
func (e *taskEdge) unserve(in *api.Unserve) {
	p := e.client(in.Conn, in.ID)
	if p == nil {
		return
	}
	if p.serves[in.ID] == nil {
		e.Send(in.Conn, &protocol.Reply{Op: protocol.OpReply, ID: in.ID, Error: &protocol.ErrorInfo{Code: protocol.NotFound, Message: "no queue is served with the id \"" + api.Clip(in.ID) + "\""}})
		return
	}
	delete(p.serves, in.ID)
	delete(p.homes, in.ID)
	e.tellServing(p)
	e.Send(in.Conn, &protocol.Reply{Op: protocol.OpReply, ID: in.ID, OK: true})
}

// tellServing tells all homes of a client's queues, and of what it has in hand.
func (e *taskEdge) tellServing(p *taskClient) {
	homes := map[api.BrokerID]bool{}
	for id := range p.told {
		homes[id] = true
	}
	for id, s := range p.serves { // the order decides nothing
		at := e.directory.where(s.Queue)
		if at == "" {
			at = e.Config.ID
		}
		p.homes[id] = at
		homes[at] = true
	}
	for _, t := range p.hands {
		homes[t.home] = true
	}
	for _, home := range base.SortedKeys(homes) {
		m := e.serving(p, home)
		if p.told[home] = len(m.Serves)+len(m.Hands) > 0; !p.told[home] {
			delete(p.told, home)
		}
		e.network.Route(home, m)
	}
}

// serving is what a home is told of a client.
func (e *taskEdge) serving(p *taskClient, home api.BrokerID) *api.TaskServing {
	e.last = max(e.last+1, uint64(max(e.Now(), 1)))
	m := &api.TaskServing{Client: p.client, Attachment: p.attachment, Number: e.last}
	for _, id := range base.SortedKeys(p.serves) {
		if p.homes[id] == home {
			m.Serves = append(m.Serves, *p.serves[id])
		}
	}
	for _, t := range p.hands {
		if t.home == home {
			m.Hands = append(m.Hands, t.number)
		}
	}
	slices.Sort(m.Hands)
	return m
}

// onGive puts a task into a client's hands.
func (e *taskEdge) onGive(from api.BrokerID, m *api.TaskGive) {
	p := e.clients[m.Client]
	if p == nil || p.attachment != m.Attachment {
		return
	}
	word := taskWord(m.Task, from)
	if p.hands[word] != nil || p.serves[m.Serve] == nil {
		return
	}
	if _, _, _, ok := e.edge.ClientOn(p.conn); !ok {
		return
	}
	p.hands[word] = &taskInHand{m.Task, from}
	e.Send(p.conn, &protocol.Task{
		Op: protocol.OpTask, ID: m.Serve, Task: word, Queue: m.Queue, From: m.From, Body: m.Body, Left: float64(m.Left) / float64(api.Second), Again: m.Again,
	})
}

// onStop tells a client that its answer is not wanted any more. It still says when it
// is done.
func (e *taskEdge) onStop(from api.BrokerID, m *api.TaskStop) {
	p := e.clients[m.Client]
	if p == nil || p.attachment != m.Attachment {
		return
	}
	if word := taskWord(m.Task, from); p.hands[word] != nil && e.dones[doneName(p.client, word)] == nil {
		e.Send(p.conn, &protocol.CancelledTask{Op: protocol.OpCancelled, Task: word})
	}
}

// doneName names a server's answer.
func doneName(client, word string) string { return client + "\n" + word }

// done takes a server's answer to a task's home.
func (e *taskEdge) done(in *api.DoneTask) {
	p := e.client(in.Conn, "")
	if p == nil {
		return
	}
	number, home, ok := parseTaskWord(in.Task)
	known := p.hands[in.Task] != nil
	switch {
	case !ok || !known && !e.network.Knows(home) && home != e.Config.ID:
		e.Fail(in.Conn, "", protocol.NotFound, "no task is named %q", api.Clip(in.Task))
		return
	case home == e.Config.ID: // it cannot be lost on its way
		e.network.Route(home, &api.TaskDone{Client: p.client, Task: number, Body: in.Body, Failed: in.Failed, Message: in.Message})
		return
	case e.dones[doneName(p.client, in.Task)] != nil:
		return // it said so already
	case e.bytes > e.Config.Memory/8:
		e.Fail(in.Conn, "", protocol.Overloaded, "answers that no queue has taken yet have reached their memory limit; send done again later")
		return
	}
	d := &pendingDone{home: home, since: e.Now(), message: &api.TaskDone{Client: p.client, Task: number, Body: in.Body, Failed: in.Failed, Message: in.Message}}
	e.dones[doneName(p.client, in.Task)] = d
	e.bytes += int64(len(in.Body) + len(in.Message) + taskOverhead)
	e.network.Route(home, d.message)
}

// onTaken says that a task's home has an answer.
func (e *taskEdge) onTaken(from api.BrokerID, m *api.TaskTaken) {
	word := taskWord(m.Task, from)
	if from != e.Config.ID {
		e.dropDone(doneName(m.Client, word))
	}
	if p := e.clients[m.Client]; p != nil {
		delete(p.hands, word)
	}
}

func (e *taskEdge) dropDone(name string) {
	if d := e.dones[name]; d != nil {
		e.bytes -= int64(len(d.message.Body) + len(d.message.Message) + taskOverhead)
		delete(e.dones, name)
	}
}

// progress passes on how a task comes on.
func (e *taskEdge) progress(in *api.ProgressTask) {
	p := e.client(in.Conn, "")
	if p == nil {
		return
	}
	t := p.hands[in.Task]
	if t == nil {
		e.Fail(in.Conn, "", protocol.NotFound, "no task %q is in progress here", api.Clip(in.Task))
		return
	}
	e.network.Route(t.home, &api.TaskProgress{Client: p.client, Task: t.number, Body: in.Body})
}
