package overlay

import "slices"

// Reconfigure replaces the declared queues of a broker, before or after Start.
type Reconfigure struct {
	queues     []QueueConfig
	neighbours bool
}

func (*Reconfigure) input() {}

// NewReconfigure validates new values for Config.Queues and Config.Neighbours.
func NewReconfigure(queues []QueueConfig, neighbours bool) (*Reconfigure, error) {
	c := Config{Queues: queues}
	if err := c.completeQueues(); err != nil {
		return nil, err
	}
	return &Reconfigure{c.Queues, neighbours}, nil
}

// reconfigure applies cfg.Queues without ending any task.
func (h *taskHome) reconfigure() {
	configured := map[*taskQueue]bool{}
	for _, c := range h.cfg.Queues {
		configured[h.declare(c)] = true
	}
	h.draining = nil
	for _, name := range sortedKeys(h.queues) {
		if q := h.queues[name]; q.declared && !configured[q] {
			h.drain(q)
		}
	}
	for _, number := range sortedKeys(h.tasks) {
		if t := h.tasks[number]; t.queue.declared && !t.stored && t.answer == nil {
			h.persist(t)
		}
	}
	h.releaseDrained()
	for _, id := range sortedKeys(h.directory.heard) {
		h.compare(h.directory.heard[id])
	}
}

// declare creates a durable queue, or makes an existing queue durable.
func (h *taskHome) declare(c QueueConfig) *taskQueue {
	q := h.queues[c.Name]
	if q == nil {
		q = &taskQueue{name: c.Name, since: h.now}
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
		h.record(&TaskHeldRecord{Number: t.number, Tries: uint64(t.tries)})
	}
	if t.holder != nil {
		h.record(&TaskHeldRecord{Number: t.number, Server: t.holder.client, Tries: uint64(t.tries)})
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
		if home := h.directory.where(q.name); home != h.cfg.ID {
			h.end(q, "it is hosted by broker "+string(home))
		}
		h.tidy(q)
		return true
	})
}

// passingLimits returns the limits of a queue that is not configured.
func passingLimits(name string) QueueConfig {
	c := QueueConfig{Name: name, Count: maxPassing}
	_ = c.complete() // the name was checked
	return c
}
