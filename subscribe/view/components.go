package view

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"callboard/player/rosdef"
)

const (
	maxComponents     = 4096
	maxComponentBytes = 32 << 20 // of the messages that hold their statuses
	// inheritedTime is how long, in s, a status of an earlier connection waits for its component
	// to report again. diagnostic_aggregator takes a status for stale after the same time.
	inheritedTime = 5
	// gatheringTime is how long, in s, it takes until all nodes have reported. They do so once a second by default.
	gatheringTime = 1.5
)

// component is the latest status of one part of a robot.
type component struct {
	name, hardware string
	status         rosdef.Value
	message        *[]byte // that status refers to
	inherited      bool    // it is from an earlier connection
}

// components is the state of a diagnostics topic after one message. It is immutable.
type components struct {
	list  []component // in the order of their first reports
	began float64     // s, the first message of this connection; NaN before it
	err   error       // it lasts, because a status has been lost

	gathered bool // every node has had time to report
}

// ComponentType returns the type of a status if messages of a type are diagnostics, or else nil.
func ComponentType(t *rosdef.Type) *rosdef.Type {
	if t == nil || t.Name != "diagnostic_msgs/DiagnosticArray" && t.Name != "diagnostic_msgs/msg/DiagnosticArray" {
		return nil
	}
	if i := t.FieldIndex("status"); i >= 0 && t.Fields[i].Type.Kind == rosdef.Array {
		return t.Fields[i].Type.Elem
	}
	return nil
}

// Components returns the latest status of each component that has reported on a diagnostics
// topic, up to and including this message.
func (t *Topic) Components() ([]rosdef.Value, error) {
	if t.components == nil {
		return nil, nil
	}
	statuses := make([]rosdef.Value, len(t.components.list))
	for i, c := range t.components.list {
		statuses[i] = c.status
	}
	return statuses, t.components.err
}

// IsGathering reports whether the components may still lack a node that has not had time to report.
func (t *Topic) IsGathering() bool {
	return t.components != nil && t.components.err == nil && !t.components.gathered
}

// takeComponents adds the statuses of a message to those of the device's earlier ones.
func (v *device) takeComponents(t *Topic, time float64) {
	if ComponentType(v.schema.typ) == nil {
		return
	}
	if _, err := t.Message(); err == nil { // otherwise a condition fails with that error
		v.components = v.components.with(v.schema, bytes.Clone(t.data), time)
	}
	t.components = v.components
}

// with returns the state after a valid message, which it keeps. c may be nil.
func (c *components) with(schema *topicSchema, data []byte, time float64) *components {
	if c == nil {
		c = &components{began: math.NaN()}
	}
	if c.err != nil {
		return c
	}
	next := &components{list: slices.Clone(c.list), began: c.began}
	if !(time >= next.began) {
		next.began = time
	}
	next.gathered = c.gathered || time-next.began >= gatheringTime
	if time-next.began > inheritedTime {
		next.list = slices.DeleteFunc(next.list, func(old component) bool { return old.inherited })
	}
	statuses := schema.typ.View(data).Field("status")
	status := statuses.Index(0)
	for left := statuses.Len(); left > 0 && len(next.list) <= maxComponents; left-- {
		next.put(component{name: status.Field("name").Text(), hardware: status.Field("hardware_id").Text(), status: status, message: &data})
		status = status.Next()
	}
	if len(next.list) > maxComponents || next.size() > maxComponentBytes {
		return &components{err: fmt.Errorf("%s has over %d components, or over %d MiB of statuses",
			TopicInput(schema.topic.Name), maxComponents, maxComponentBytes>>20)}
	}
	return next
}

// put replaces the status of a component. Of two in one message, the worse counts.
func (c *components) put(latest component) {
	i := slices.IndexFunc(c.list, func(old component) bool { return old.name == latest.name && old.hardware == latest.hardware })
	if i < 0 { // a driver may learn its hardware's identifier only when it has connected
		i = slices.IndexFunc(c.list, func(old component) bool {
			return old.name == latest.name && old.message != latest.message && old.lacksHardware()
		})
	}
	switch {
	case i < 0:
		c.list = append(c.list, latest)
	case c.list[i].message != latest.message || latest.level() >= c.list[i].level():
		c.list[i] = latest
	}
}

func (c *component) lacksHardware() bool {
	return c.hardware == "" || c.hardware == "none" || c.hardware == "unknown"
}

func (c *component) level() float64 { return c.status.Field("level").Float() }

// size returns the bytes of the messages that the statuses keep in memory.
func (c *components) size() (total int) {
	counted := map[*[]byte]bool{}
	for _, one := range c.list {
		if !counted[one.message] {
			counted[one.message] = true
			total += len(*one.message)
		}
	}
	return total
}

// keepComponents remembers the statuses of a connection that ends. Otherwise the first healthy
// node to report on the next would clear another's error.
func (r *Robot) keepComponents() {
	for _, v := range r.sorted {
		if v.components == nil || v.components.err != nil {
			continue
		}
		kept := &components{list: slices.Clone(v.components.list), began: math.NaN(), gathered: v.components.gathered}
		for i := range kept.list {
			kept.list[i].inherited = true
		}
		if r.formerComponents == nil {
			r.formerComponents = map[string]*components{}
		}
		r.formerComponents[v.name] = kept
	}
}

// inheritComponents gives a topic the statuses that it had on an earlier connection. A recording
// has all that can be known from its first message on.
func (r *Robot) inheritComponents(v *device) {
	if v.kind != KindTopic || v.components != nil {
		return
	}
	v.components = r.formerComponents[v.name]
	delete(r.formerComponents, v.name)
	if v.components == nil && !r.inputs.Live && v.schema != nil && ComponentType(v.schema.typ) != nil {
		v.components = &components{began: math.NaN(), gathered: true}
	}
}
