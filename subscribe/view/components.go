package view

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/input"
)

const (
	maxComponents     = 4096
	maxComponentBytes = 32 << 20 // of the messages that hold their statuses
	// inheritedTime is how long, in s, a status that expires waits for its component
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
	expires        bool    // it is inherited, and is dropped after inheritedTime

	lasting *LastingError // see Robot.LastingErrors
}

// components is the state of a diagnostics topic after one message. It is immutable.
type components struct {
	list      []component // in the order of their first reports
	err       error       // it lasts, because a status has been lost
	gathering *gathering  // nil with err
}

// gathering is the wait for a topic's nodes on one connection. All its states share it, because it
// can end between two messages. Each node has its own clock, so it goes by the record's running time.
type gathering struct {
	began float64 // s, at the first message; NaN before it
	ended bool    // every node has had time to report
}

func newComponents(isGathered bool) *components {
	return &components{gathering: &gathering{began: math.NaN(), ended: isGathered}}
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
func (t *Topic) IsGathering() bool { return t.components.isGathering() }

func (c *components) isGathering() bool { return c != nil && c.err == nil && !c.gathering.ended }

// IsGathering reports whether any topic is gathering its components.
func (r *Robot) IsGathering() bool {
	return slices.ContainsFunc(r.byKind[KindTopic], func(v *device) bool { return v.components.isGathering() })
}

// EndGathering follows an Advance of the record. It returns the topics whose gathering it has ended.
func (r *Robot) EndGathering() (ended []player.Addr) {
	for _, v := range r.byKind[KindTopic] {
		if v.components.isGathering() && r.inputs.Running()-v.components.gathering.began >= gatheringTime {
			v.components.gathering.ended = true
			ended = append(ended, v.dev.Addr)
		}
	}
	return ended
}

// ageComponents follows a message that the record has taken, before it is tested.
func (r *Robot) ageComponents(v *device) {
	c := v.components
	if c == nil || c.err != nil {
		return
	}
	if math.IsNaN(c.gathering.began) {
		c.gathering.began = r.inputs.Running()
	}
	age := r.inputs.Running() - c.gathering.began
	c.gathering.ended = c.gathering.ended || age >= gatheringTime
	expires := func(old component) bool { return old.expires }
	if age > inheritedTime && slices.ContainsFunc(c.list, expires) {
		v.components = &components{list: slices.DeleteFunc(slices.Clone(c.list), expires), gathering: c.gathering}
		v.latest.(*Topic).components = v.components
	}
}

// takeComponents adds the statuses of a message to those of the device's earlier ones.
func (v *device) takeComponents(t *Topic) {
	if ComponentType(v.schema.typ) == nil {
		return
	}
	if _, err := t.Message(); err == nil { // otherwise a condition fails with that error
		v.components = v.components.with(v.schema, bytes.Clone(t.data))
	}
	t.components = v.components
}

// with returns the state after a valid message, which it keeps. c may be nil.
func (c *components) with(schema *topicSchema, data []byte) *components {
	if c == nil {
		c = newComponents(false)
	}
	if c.err != nil {
		return c
	}
	next := &components{list: slices.Clone(c.list), gathering: c.gathering}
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
	if i >= 0 && c.list[i].hardware == latest.hardware && c.list[i].level() == latest.level() {
		latest.lasting = c.list[i].lasting
	} else {
		latest.lasting = latest.lastingError()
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
// node to report on the next would clear another's error. A real robot's fault never expires, because
// its node may have died.
func (r *Robot) keepComponents() {
	for _, v := range r.sorted {
		if v.components == nil || v.components.err != nil {
			continue
		}
		kept := newComponents(v.components.gathering.ended)
		for _, c := range v.components.list {
			c.inherited = true
			c.lasting = c.lastingError()
			c.expires = c.expires || c.level() == 0 || r.inputs.Server != input.RealServer
			kept.list = append(kept.list, c)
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
		v.components = newComponents(true)
	}
}

// forgetComponents lets the chosen faults of earlier connections expire, and returns the names of their components.
func (r *Robot) forgetComponents(isChosen func(name string) bool) (names []string) {
	forget := func(c *components) *components {
		if c == nil {
			return nil
		}
		next := *c
		next.list = slices.Clone(c.list)
		for i, one := range next.list {
			name := "component " + strconv.Quote(one.name)
			if one.inherited && !one.expires && isChosen(name) {
				next.list[i].expires = true
				names = append(names, name)
			}
		}
		return &next
	}
	for _, v := range r.sorted {
		v.components = forget(v.components)
	}
	for topic, former := range r.formerComponents {
		r.formerComponents[topic] = forget(former)
	}
	sorting.Sort(names)
	return names
}
