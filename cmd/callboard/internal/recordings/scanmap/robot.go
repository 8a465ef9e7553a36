package scanmap

import (
	"math"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// maxWaiting is how many scans of a robot wait for its next pose. Older ones are dropped.
const maxWaiting = 16

// robot places one robot's scans between the poses before and after them.
type robot struct {
	into    *Map
	pose    player.Transform
	time    float64
	located bool
	waiting []scan
}

type scan struct {
	time float64
	hits [][2]float64
}

// Observer returns a function that takes one robot's readings in order. Scans
// whose pose is unknown are left out.
func (m *Map) Observer() func(*view.Arrival) { return (&robot{into: m}).observe }

func (r *robot) observe(a *view.Arrival) {
	switch {
	case a.Kind == view.KindLaser:
		r.scan(scan{a.Steady(), view.AppendHits(make([][2]float64, 0, a.Now.Laser.Count), a.Now.Laser, a.Device.Mount())})
	case a.IsBase():
		if pose, known := a.Now.Position.World(); known && pose.Finite() {
			r.move(a.Steady(), pose)
		}
	}
}

func (r *robot) scan(s scan) {
	if r.located && s.time <= r.time {
		r.into.add(r.pose, s.hits)
		return
	}
	if r.waiting = append(r.waiting, s); len(r.waiting) > maxWaiting {
		r.waiting = r.waiting[1:]
	}
}

func (r *robot) move(time float64, pose player.Transform) {
	for _, s := range r.waiting {
		switch {
		case r.located && time < r.time: // steady times run backwards only at a reset
			r.into.add(r.pose, s.hits)
		case s.time >= time:
			r.into.add(pose, s.hits)
		case r.located:
			part := (s.time - r.time) / (time - r.time)
			r.into.add(player.Transform{
				X: r.pose.X + part*(pose.X-r.pose.X), Y: r.pose.Y + part*(pose.Y-r.pose.Y),
				Yaw: r.pose.Yaw + part*math.Remainder(pose.Yaw-r.pose.Yaw, 2*math.Pi),
			}, s.hits)
		}
	}
	r.pose, r.time, r.located, r.waiting = pose, time, true, r.waiting[:0]
}

// Search returns a search that adds the scans of each robot in maps to its map when it
// runs. annotate applies the robots' settings, as in query.Config.
func Search(maps map[string]*Map, sources []search.Source, annotate func(*player.Device) *player.Device) (*search.Search, error) {
	q, err := query.New(query.Config{
		Subscriptions: []protocol.Subscription{{ID: "scans", Condition: "laser.count < 0"}}, // never notifies
		Also:          []view.Kind{view.KindPosition}, Bare: true, Annotate: annotate,
	})
	if err != nil {
		return nil, err
	}
	return search.New(search.Config{Sources: sources, Query: q, Sink: func(robot string) query.Sink {
		if maps[robot] == nil {
			return query.Sink{}
		}
		observe := maps[robot].Observer()
		return query.Sink{Observe: func(a *view.Arrival, _ func(int) bool) { observe(a) }}
	}})
}
