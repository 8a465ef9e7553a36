package viewer

import (
	"context"
	"slices"
	"sync"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/subscribe/protocol"
)

// findStreams returns the runs to search for notifications. As in query, a reset does not divide them.
// A restart of a clock does, since a search places each robot on the timeline by one offset.
func (v *Viewer) findStreams(ctx context.Context) ([]runs.Run, error) {
	d, err := v.divide(ctx)
	if err != nil {
		return nil, err
	}
	var streams []runs.Run
	for _, whole := range d.undivided {
		own := slices.DeleteFunc(slices.Clone(d.segments), func(trial runs.Run) bool {
			return !slices.ContainsFunc(trial.Sources, func(s search.Source) bool { return hasFile(whole, s.File) })
		})
		if trials := runs.Judged(own); !v.keepsClocks(whole, trials) {
			streams = append(streams, trials...)
			continue
		}
		whole.Spans = recording.Spans{}
		for _, trial := range own {
			whole.Spans.Add(trial.Spans)
		}
		streams = append(streams, whole)
	}
	return streams, nil
}

func hasFile(run runs.Run, file *recording.File) bool {
	return slices.ContainsFunc(run.Sources, func(s search.Source) bool { return s.File == file })
}

// keepsClocks reports whether each robot of a run has the same clock offset in all its trials.
func (v *Viewer) keepsClocks(whole runs.Run, trials []runs.Run) bool {
	offsets := v.clockOffsets(whole)
	for _, trial := range trials {
		for _, s := range v.stretchesOf(trial) {
			if slices.ContainsFunc(s.Robots, func(robot string) bool { return offsets[robot] != s.Offset }) {
				return false
			}
		}
	}
	return true
}

// changeFilter continues the trigger change from one stream to the next. In query, a restart
// of a clock does not repeat a state. It is safe for concurrent use.
type changeFilter struct {
	mu      sync.Mutex
	reports map[subscribedRobot]reportedState
}

type subscribedRobot struct{ id, robot string }

type reportedState struct {
	stream int
	isTrue bool
}

// isRepeat takes the next match of a robot in a stream, and reports whether it has the state with which an earlier stream ended.
func (f *changeFilter) isRepeat(stream int, robot string, m protocol.Matched) bool {
	if m.State == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reports == nil {
		f.reports = map[subscribedRobot]reportedState{}
	}
	key := subscribedRobot{m.ID, robot}
	last, isKnown := f.reports[key]
	f.reports[key] = reportedState{stream, *m.State}
	return isKnown && last.stream != stream && last.isTrue == *m.State
}
