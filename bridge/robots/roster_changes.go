package robots

import (
	"slices"
	"sync"
	"sync/atomic"

	"callboard/internal/sorting"
)

// rosterChanges are the published robots that came or went since the roster was last copied.
// Copying it for each would take quadratic time.
type rosterChanges struct {
	some   atomic.Bool // byName is not empty
	mu     sync.Mutex
	byName map[string]*robot // nil: removed
	worlds map[string]int    // published robots in all, by named world

	published int // robots in all; guarded by Robots.changing
}

// changePublished adds a published robot, or with -1 removes it. It requires r.changing.
func (r *Robots) changePublished(one *robot, by int) {
	c := &r.comparing
	c.mu.Lock()
	defer c.mu.Unlock()
	if by > 0 {
		r.putPublished(one.name, one)
	} else {
		r.putPublished(one.name, nil)
	}
	r.changes.countWorld(one.session.server.World, by)
	if c.count(one, by) {
		c.want()
	}
}

func (c *rosterChanges) countWorld(world string, by int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.worlds == nil {
		c.worlds = map[string]int{}
	}
	if c.worlds[world] += by; c.worlds[world] == 0 || world == "" {
		delete(c.worlds, world)
	}
}

func (r *Robots) putPublished(name string, one *robot) {
	c := &r.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byName = map[string]*robot{}
	}
	c.byName[name] = one
	c.some.Store(true)
	if one != nil {
		c.published++
		return
	}
	c.published--
	if r.roster.Load().byName[name] == nil {
		delete(c.byName, name)
	}
}

// find returns a robot, or nil, in constant time.
func (r *Robots) find(name string) *robot {
	if c := &r.changes; c.some.Load() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if one, changed := c.byName[name]; changed {
			return one
		}
	}
	return r.roster.Load().byName[name]
}

// now returns the current roster. It takes linear time after a change.
func (r *Robots) now() *roster {
	c := &r.changes
	if !c.some.Load() {
		return r.roster.Load()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byName) > 0 {
		old := r.roster.Load()
		all := old.clone()
		all.remove(func(s *session) bool {
			_, changed := c.byName[s.server.Robot]
			return changed && s.client == nil
		})
		all.names = slices.DeleteFunc(slices.Clone(old.names), func(name string) bool { return all.byName[name] == nil })
		for _, name := range sorting.Keys(c.byName) {
			if one := c.byName[name]; one != nil {
				all.sessions, all.byName[name], all.names = append(all.sessions, one.session), one, append(all.names, name)
			}
		}
		sorting.Sort(all.names)
		r.roster.Store(all)
	}
	c.byName = nil
	c.some.Store(false)
	return r.roster.Load()
}
