package viewer

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

const (
	// rounding, in s, lets a position in whole milliseconds include the readings that query prints with that time.
	rounding = 0.0005
	// otherClock is how far, in s, a timestamp must lie outside the timeline to be from a device's own clock.
	otherClock = 60
)

var poseValues = map[string]string{"x": "pose.x", "y": "pose.y", "yaw": "pose.yaw"}

// placed is a notification with its place on the timeline and on the map.
type placed struct {
	At           float64         `json:"at"`   // s on the timeline
	Pose         json.RawMessage `json:"pose"` // poseValues; null if they are unknown
	Notification protocol.Notify `json:"notification"`

	stream int // its number among the searched runs
}

// notificationSearch finds the notifications that query prints for some subscriptions.
type notificationSearch struct {
	viewer        *Viewer
	subscriptions []protocol.Subscription
	// until returns a time in s on the timeline. Later notifications may be omitted. It may decrease during the search.
	until func() float64
	only  *recording.Span // see search.Config.Only
	// wantsReading reports whether a notification needs its reading. It gets the timestamp, and the
	// same time on the timeline. nil: all do.
	wantsReading func(robot string, stamp, at float64) bool
	observe      func(robot string, a *view.Arrival, at float64) // takes each reading; may be nil
	take         func(*placed)                                   // unlike the others, is called from one goroutine
}

// query gives each subscription a twin that selects the pose, because Select would replace the reading.
// The IDs are indexes, so that they cannot collide.
func (s *notificationSearch) query(to float64) (*query.Query, error) {
	both := slices.Concat(s.subscriptions, s.subscriptions)
	for i := range both {
		both[i].ID = strconv.Itoa(i)
		if i >= len(s.subscriptions) {
			both[i].Select = poseValues
		}
	}
	v := s.viewer
	m := v.scenario.Matching()
	q, err := query.New(query.Config{
		Subscriptions: both, To: &to, Annotate: v.scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
	})
	if err == nil {
		err = q.CheckTopics(v.topics)
	}
	if err != nil {
		return nil, &protocol.Problem{Code: protocol.BadCondition, Message: err.Error()}
	}
	return q, nil
}

// run calls take for each notification of some trials or streams, in the order of the recording.
func (s *notificationSearch) run(ctx context.Context, all ...runs.Run) error {
	isTooLate := func(run runs.Run) bool {
		return !slices.ContainsFunc(s.viewer.stretchesOf(run), func(one *stretch) bool { return one.From <= s.until()+maxLateness })
	}
	begun := slices.DeleteFunc(slices.Clone(all), isTooLate)
	if len(begun) == 0 { // a bad condition is still an error
		_, err := s.query(s.until())
		return err
	}
	_, err := s.viewer.searchEach(ctx, begun, s.configure)
	return err
}

func (s *notificationSearch) configure(trial runs.Run, stream int) (search.Config, error) {
	offsets := s.viewer.clockOffsets(trial)
	greatestOffset := 0.0
	for _, offset := range offsets {
		greatestOffset = max(greatestOffset, offset)
	}
	q, err := s.query(s.until() + greatestOffset + rounding)
	if err != nil {
		return search.Config{}, err
	}
	start := s.viewer.start()
	end := start + s.viewer.replay.Progress().Length.Seconds()
	place := func(robot string, stamp, robotTime float64) float64 {
		if at := stamp - offsets[robot]; at > start-otherClock && at < end+otherClock {
			return at
		}
		return robotTime - offsets[robot]
	}
	horizon := newHorizon(s.viewer.stretchesOf(trial))
	var robotTimes sync.Map // by name, a *float64 that belongs to the robot's goroutine
	var found sync.Map      // by number, a *placed between Format and Write
	var count atomic.Uint64
	return search.Config{
		Query: q,
		Only:  s.only,
		EndsAt: func(robot string, device player.Addr, stamp float64) bool {
			return horizon.isPassed(robotDevice{robot, device}, stamp, s.until()+greatestOffset+rounding)
		},
		Sink: func(robot string) query.Sink {
			now := new(start + offsets[robot])
			robotTimes.Store(robot, now)
			return query.Sink{
				WantsReading: func(stamp float64) bool {
					return s.wantsReading == nil || s.wantsReading(robot, stamp, place(robot, stamp, *now))
				},
				Observe: func(a *view.Arrival, _ func(int) bool) {
					if s.observe != nil {
						s.observe(robot, a, place(robot, a.Time, *now))
					}
					*now = a.Time + a.Offset
				},
			}
		},
		Format: func(dst []byte, n *protocol.Notify) []byte {
			p := s.copyOf(n)
			p.stream = stream
			now, _ := robotTimes.Load(n.Robot)
			p.At = place(n.Robot, n.Time, *now.(*float64))
			number := count.Add(1)
			found.Store(number, p)
			return binary.BigEndian.AppendUint64(dst, number)
		},
		Write: func(_ uint64, text []byte) error {
			stored, _ := found.LoadAndDelete(binary.BigEndian.Uint64(text))
			if p := stored.(*placed); len(p.Notification.Subscriptions) > 0 && !math.IsNaN(p.At) {
				s.take(p)
			}
			return nil
		},
	}, nil
}

// copyOf returns a notification that outlasts the call of Format, with the caller's IDs and without the twins.
func (s *notificationSearch) copyOf(n *protocol.Notify) *placed {
	p := &placed{Notification: protocol.Notify{
		Op: protocol.OpNotify, Robot: n.Robot, Interface: n.Interface, Index: n.Index, Time: n.Time, Trial: n.Trial, Reading: slices.Clone(n.Reading),
	}}
	for _, matched := range n.Subscriptions {
		i, _ := strconv.Atoi(matched.ID) // query has numbered them
		matched.Values = slices.Clone(matched.Values)
		if i >= len(s.subscriptions) {
			p.Pose = matched.Values
			continue
		}
		matched.ID = s.subscriptions[i].ID
		if matched.State != nil {
			matched.State = new(*matched.State)
		}
		p.Notification.Subscriptions = append(p.Notification.Subscriptions, matched)
	}
	return p
}
