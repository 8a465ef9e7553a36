package robots

import (
	"slices"
	"time"

	"callboard/internal/smallmap"
	"callboard/player"
	"callboard/player/client"
)

// A robot's ROS topics are open only while a subscription or rule names them. They are kept apart
// from its other devices, so that lists and events do not depend on what is subscribed.

// wantedTopics returns the names that subscriptions and rules use for the robot's topics.
func (r *robot) wantedTopics() []string {
	c := &r.session.owner.config
	names := c.Matcher.WantedTopics(r.name)
	if c.RuleMatcher != nil {
		names = append(names, c.RuleMatcher.WantedTopics(r.name)...)
	}
	return names
}

// wantsTopic implements client.Config.Topic.
func (s *session) wantsTopic(a player.Addr, t *player.Topic) bool {
	r := s.robotOf(a)
	return r != nil && slices.ContainsFunc(r.wantedTopics(), t.HasName)
}

// reviewTopics opens and closes topics if the names in use have changed. It requires the testing lock.
func (r *robot) reviewTopics() {
	if len(r.topics) == 0 {
		return
	}
	if names := r.wantedTopics(); !slices.Equal(names, r.namedTopics) {
		r.namedTopics = names
		if server := &r.session.server; server.ROSSource != nil {
			server.ROSSource.ShareTopics(server.Robot, names)
		}
		r.session.client.ReviewTopics()
	}
}

// takeTopic takes a topic that is listed, opened, closed or annotated anew. It requires the testing lock.
func (s *session) takeTopic(d client.Device) {
	r := s.robotOf(d.Addr)
	if r == nil || d.Annotation.Topic == nil {
		return
	}
	known := s.describe(r, d)
	r.mu.Lock()
	if r.topics == nil {
		r.topics = map[uint16]*player.Topic{}
	}
	r.topics[d.Index] = d.Annotation.Topic
	r.mu.Unlock()
	key := device{d.Interf, d.Index}
	wasOpen := smallmap.Has(&s.devices, key)
	switch {
	case !d.Dormant:
		smallmap.Put(&s.devices, key, &opened{robot: r, known: known})
		if wasOpen { // no message may follow that would carry the change
			s.decoded = time.Now()
			r.past.add(entry{at: s.decoded, device: known, silent: true})
		}
	case !wasOpen:
		return
	default:
		smallmap.Delete(&s.devices, key)
		known.Annotation.Topic = nil // its last message must not count when it is opened again
	}
	r.changed(known)
}

// forgetTopics requires the testing lock.
func (r *robot) forgetTopics() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.topics = nil
}

// Topics returns the ROS topics of all robots that are up, whether or not they are open.
func (r *Robots) Topics() (topics []*player.Topic) {
	all := r.now()
	for _, name := range all.names {
		one := all.byName[name]
		one.mu.Lock()
		for _, t := range one.topics {
			topics = append(topics, t)
		}
		one.mu.Unlock()
	}
	return topics
}
