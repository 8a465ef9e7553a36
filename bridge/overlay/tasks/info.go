package tasks

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// Queues lists the queues that live at this broker, by name.
func (t *Tasks) Queues() []api.QueueInfo {
	h := t.home
	all := make([]api.QueueInfo, 0, len(h.queues))
	for _, name := range base.SortedKeys(h.queues) {
		q := h.queues[name]
		if q.robot != "" {
			continue
		}
		i := api.QueueInfo{
			Name: name, Declared: q.declared, Since: q.since, Waiting: q.Len(), Bytes: q.Bytes(), Limits: q.limits,
			InHand: q.inHand, Servers: len(q.servers), Accepted: q.accepted, Ended: q.ended, Rate: q.lately.At(h.Now()),
		}
		for _, s := range q.servers {
			if s.holder.away || s.listed != s.holder.at {
				i.Away++
			}
		}
		if t, waits := q.Oldest().(*task); waits {
			i.Oldest = api.Duration(h.Now() - t.accepted)
		}
		all = append(all, i)
	}
	return all
}

// Info returns what this broker has of tasks.
func (t *Tasks) Info() api.TaskInfo {
	h, e := t.home, t.edge
	i := api.TaskInfo{Counts: h.count, Kept: len(h.tasks), Bytes: h.bytes, Stored: h.disk, Pending: e.bytes}
	for _, p := range e.conns { // sums
		i.Awaiting += len(p.waits)
	}
	return i
}
