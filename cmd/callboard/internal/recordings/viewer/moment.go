package viewer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

const (
	// momentLookBack is the age, in s, of the readings that the first search for a moment encodes.
	momentLookBack = 5
	// firstPoseWait is how long, in s, after a moment a robot's first pose still counts for it.
	firstPoseWait = 1

	posesID  = "poses"
	recentID = "recent"
)

// deviceOf identifies a robot's device.
type deviceOf struct {
	robot, interf string
	index         int
}

// moment returns each device's latest reading at a time of the timeline, within its robot's current trial.
// A scan comes with the combined sectors of all scanners, as selected values.
func (v *Viewer) moment(ctx context.Context, body []byte) (any, error) {
	var asked struct {
		At float64 `json:"at"`
	}
	if err := decodeStrictly(body, &asked); err != nil {
		return nil, err
	}
	stretches, err := v.findStretches(ctx)
	if err != nil {
		return nil, err
	}
	current := map[string]*stretch{} // by robot
	for _, s := range stretches {
		for _, robot := range s.Robots {
			if current[robot] == nil || s.From <= asked.At+rounding {
				current[robot] = s
			}
		}
	}
	latest := map[deviceOf]*placed{}
	for _, s := range stretches {
		robots := slices.DeleteFunc(slices.Clone(s.Robots), func(robot string) bool { return current[robot] != s })
		if len(robots) == 0 {
			continue
		}
		if err := v.findLatest(ctx, s, robots, asked.At, latest); err != nil {
			return nil, err
		}
		// The time before the first reading shows the start. A device whose clock lags has readings before From.
		if s == stretches[0] && asked.At < s.From && !hasReadingUpTo(latest, asked.At) {
			if err := v.findLatest(ctx, s, robots, s.From, latest); err != nil {
				return nil, err
			}
		}
	}
	readings := slices.AppendSeq([]*placed{}, maps.Values(latest))
	sorting.SortFunc(readings, func(a, b *placed) int {
		m, n := &a.Notification, &b.Notification
		return cmp.Or(cmp.Compare(m.Robot, n.Robot), cmp.Compare(m.Interface, n.Interface), cmp.Compare(m.Index, n.Index))
	})
	return readings, nil
}

func hasReadingUpTo(latest map[deviceOf]*placed, at float64) bool {
	for _, p := range latest {
		if p.At <= at+rounding {
			return true
		}
	}
	return false
}

// findLatest adds the latest readings of some robots of a stretch. It tests only the recent
// readings, and searches again if a device has been silent for longer.
func (v *Viewer) findLatest(ctx context.Context, in *stretch, robots []string, at float64, latest map[deviceOf]*placed) error {
	var mu sync.Mutex
	lastStamps := map[deviceOf]float64{}
	s := notificationSearch{viewer: v, subscriptions: readingsSince(at+in.Offset-momentLookBack, robots, nil)}
	s.until = func() float64 { return at + firstPoseWait }
	s.only = &recording.Span{First: at + in.Offset, Last: at + in.Offset + firstPoseWait}
	s.observe = func(robot string, a *view.Arrival, readingAt float64) {
		if readingAt <= at+rounding {
			mu.Lock()
			defer mu.Unlock()
			lastStamps[deviceOf{robot, a.Interface, int(a.Device.Index)}] = a.Time
		}
	}
	s.take = func(p *placed) {
		n := &p.Notification
		device := deviceOf{n.Robot, n.Interface, n.Index}
		isFirstPose := hasMatch(n, posesID) && latest[device] == nil && p.At <= at+firstPoseWait
		if p.At <= at+rounding || isFirstPose {
			latest[device] = p
		}
	}
	if err := s.run(ctx, in.run); err != nil {
		return err
	}
	s.subscriptions = nil
	s.observe = nil
	s.only = nil
	for device, stamp := range lastStamps {
		isFound := latest[device] != nil && latest[device].At <= at+rounding
		if !isFound && slices.Contains(robots, device.robot) {
			name := fmt.Sprintf("%s:%d", device.interf, device.index)
			s.subscriptions = append(s.subscriptions, readingsSince(stamp-rounding, []string{device.robot}, []string{name})...)
		}
	}
	if s.subscriptions == nil {
		return nil
	}
	takeAny := s.take
	s.take = func(p *placed) { // the sectors also match the other scanners' readings
		if hasMatch(&p.Notification, recentID) {
			takeAny(p)
		}
	}
	return s.run(ctx, in.run)
}

func hasMatch(n *protocol.Notify, id string) bool {
	return slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.ID == id })
}

// readingsSince returns subscriptions for the readings and sectors from a timestamp on. Without devices, they cover all.
// The sectors always do, because they combine the scanners.
func readingsSince(stamp float64, robots, devices []string) []protocol.Subscription {
	isRecent := fmt.Sprintf("time >= %f", stamp)
	all := []protocol.Subscription{
		{ID: posesID, Condition: isRecent + " && position.time >= 0", Devices: devices},
		{ID: recentID, Condition: isRecent, Devices: devices},
	}
	// A reading has only its own scanner's sectors. Naming one in the condition skips the scanners that face elsewhere.
	for _, sector := range []string{"front", "left", "right"} {
		term := "laser." + sector
		all = append(all, protocol.Subscription{ID: sector, Condition: fmt.Sprintf("%s && (true || %s > 0)", isRecent, term), Select: map[string]string{sector: term}})
	}
	for i := range all {
		all[i].Robots = literal(robots)
	}
	return all
}
