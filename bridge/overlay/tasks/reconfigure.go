package tasks

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// reconfigure applies cfg.Queues without ending any task.
func (h *taskHome) reconfigure() {
	configured := map[*taskQueue]bool{}
	for _, c := range h.Config.Queues {
		configured[h.declare(c)] = true
	}
	h.draining = nil
	for _, name := range base.SortedKeys(h.queues) {
		if q := h.queues[name]; q.declared && !configured[q] {
			h.drain(q)
		}
	}
	for _, number := range base.SortedKeys(h.tasks) {
		if t := h.tasks[number]; t.queue.declared && !t.stored && t.answer == nil {
			h.persist(t)
		}
	}
	h.releaseDrained()
	for _, id := range base.SortedKeys(h.directory.heard) {
		h.compare(h.directory.heard[id])
	}
}

// declare creates a durable queue, or makes an existing queue durable.
func (h *taskHome) declare(c api.QueueConfig) *taskQueue {
	q := h.queues[c.Name]
	if q == nil {
		q = &taskQueue{name: c.Name, since: h.Now()}
		h.queues[c.Name] = q
	}
	if !q.declared {
		h.directory.changed()
	}
	q.declared, q.draining, q.limits = true, false, c
	return q
}

// persist stores a task that was accepted before its queue was declared.
func (h *taskHome) persist(t *task) {
	t.stored = true
	h.disk += int64(len(t.body) + taskOverhead)
	h.recordTask(t)
	if t.again {
		h.Record(&api.TaskHeldRecord{Number: t.number, Tries: uint64(t.tries)})
	}
	if t.holder != nil {
		h.Record(&api.TaskHeldRecord{Number: t.number, Server: t.holder.client, Tries: uint64(t.tries)})
	}
}

func (h *taskHome) drain(q *taskQueue) {
	q.draining = true
	h.draining = append(h.draining, q)
}

// releaseDrained turns empty draining queues into passing queues.
func (h *taskHome) releaseDrained() {
	h.draining = slices.DeleteFunc(h.draining, func(q *taskQueue) bool {
		if q.Len()+q.inHand > 0 {
			return false
		}
		q.declared, q.draining, q.limits, q.rivals = false, false, passingLimits(q.name), nil
		h.directory.changed()
		if home := h.directory.where(q.name); home != h.Config.ID {
			h.end(q, "it is hosted by broker "+string(home))
		}
		h.tidy(q)
		return true
	})
}

// passingLimits returns the limits of a queue that is not configured.
func passingLimits(name string) api.QueueConfig {
	c := api.QueueConfig{Name: name, Count: maxPassing}
	_ = api.CompleteQueue(&c) // the name was checked
	return c
}
