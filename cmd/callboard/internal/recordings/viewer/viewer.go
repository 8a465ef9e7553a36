// Package viewer lets the web UI control a replay and search its recordings.
package viewer

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"math"
	"strconv"
	"sync/atomic"
	"time"

	"callboard/bridge"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// maxMarks bounds what a condition is said to have found in a run.
const maxMarks = 20_000

// markGap is the longest time, in s, between two notifications of one mark in a short recording.
const markGap = 0.25

// Viewer is a replay as its broker's page controls it: /api/replay says how it goes,
// and takes what is to change; /api/replay/found says what a condition found in the
// whole run, and /api/replay/plots and /api/replay/paths give its values.
// /api/replay/moment and /api/replay/matches give its state at one time.
type Viewer struct {
	// Failure is shown by the web UI. Set it before the viewer is served; nil: none.
	Failure *Failure

	id       string         // see state
	turn     chan struct{}  // held while plots or paths are computed, which bounds their memory
	running  concurrent.Map // the keys are the searches in progress
	traced   []robotPath    // nil until computed; guarded by turn
	replay   *replay.Replay
	sources  []replay.Source
	scenario *scenario.Scenario
	topics   []*player.Topic // see LoadTopics
}

// New returns the viewer of a replay of sources.
func New(r *replay.Replay, sources []replay.Source, s *scenario.Scenario) *Viewer {
	return &Viewer{id: rand.Text(), replay: r, sources: sources, scenario: s, turn: make(chan struct{}, 1)}
}

// state is how a replay goes. Times are in s, since the beginning of the run.
type state struct {
	Viewer  string   `json:"viewer"` // differs after a restart, when the web UI's results no longer apply
	Files   []string `json:"files"`
	Start   float64  `json:"start"` // reading time at which the run begins
	At      float64  `json:"at"`
	Length  float64  `json:"length"`
	Speed   float64  `json:"speed"` // multiple of the recording's; 0: as fast as possible
	Playing bool     `json:"playing"`
	Ended   bool     `json:"ended"`

	Searched float64  `json:"searched"` // share of the files that the slowest search has read; 1 without one
	Failure  *Failure `json:"failure"`
}

// Actions are what a page may ask for.
func (v *Viewer) Actions() map[string]bridge.Action {
	return map[string]bridge.Action{
		"replay": v.control, "replay/found": v.found, "replay/plots": v.plots, "replay/paths": v.paths,
		"replay/moment": v.moment, "replay/matches": v.matches, "replay/stretches": v.stretches,
	}
}

// start returns the timestamp at which the timeline begins.
func (v *Viewer) start() float64 {
	if first := v.replay.First(); !math.IsInf(first, 0) {
		return first
	}
	return 0
}

// isReplayed reports whether a time of the timeline, in s, is within --from and --to.
func (v *Viewer) isReplayed(at float64) bool {
	from, to := v.replay.Bounds()
	return !(at < from-rounding) && !(at > to+rounding)
}

// State returns the object at /api/replay.
func (v *Viewer) State() any {
	p := v.replay.Progress()
	s := &state{Viewer: v.id, Start: v.start(), At: p.At.Seconds(), Length: p.Length.Seconds(), Speed: p.Speed, Playing: p.Playing, Ended: p.Ended, Searched: v.searched(), Failure: v.Failure}
	for _, source := range v.sources {
		s.Files = append(s.Files, source.File.Name())
	}
	return s
}

// control changes what of the replay is asked for, and returns how it goes.
func (v *Viewer) control(_ context.Context, body []byte) (any, error) {
	var want struct {
		At      *float64 `json:"at"`
		Speed   *float64 `json:"speed"`
		Playing *bool    `json:"playing"`
	}
	if err := decodeStrictly(body, &want); err != nil {
		return nil, err
	}
	if want.Speed != nil {
		if err := v.replay.SetSpeed(*want.Speed); err != nil {
			return nil, &protocol.Problem{Code: protocol.BadMessage, Message: err.Error()}
		}
	}
	switch before := v.replay.Progress(); {
	case want.At != nil && !(*want.At >= 0):
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "at: expected seconds since the start of the recording"}
	case want.At != nil && want.Playing != nil && !*want.Playing && v.Failure != nil && math.Abs(v.start()+*want.At-v.Failure.Cue) < 1e-3:
		if err := v.replay.Cue(v.Failure.Cue); err != nil { // it sends more history than a seek, for the rule's windows
			return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "the failure is outside the replayed part: " + err.Error()}
		}
	case want.At != nil && !before.Playing && !before.Ended && math.Abs(*want.At-before.At.Seconds()) <= rounding:
		// A reloaded web UI asks for the paused position. A seek would repeat readings for other clients.
	case want.At != nil:
		v.replay.Seek(time.Duration(min(*want.At, before.Length.Seconds()) * float64(time.Second)))
	case want.Playing != nil && *want.Playing && before.Ended:
		v.replay.Seek(0)
	}
	if want.Playing != nil {
		v.replay.Play(*want.Playing)
	}
	return v.State(), nil
}

// mark is a stretch of the run in which a condition found something of a robot.
type mark struct {
	Robot string  `json:"robot"`
	From  float64 `json:"from"` // s, since the beginning of the run
	To    float64 `json:"to"`
	Count int     `json:"count"` // notifications
}

// found searches the run for what a subscription would have been told.
func (v *Viewer) found(ctx context.Context, body []byte) (any, error) {
	var asked protocol.Subscription
	if err := decodeStrictly(body, &asked); err != nil {
		return nil, err
	}
	asked.ID = "query"
	m := v.scenario.Matching()
	q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{asked}, Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity, Bare: true, Annotate: v.scenario.Annotate})
	if err == nil {
		err = q.CheckTopics(v.topics)
	}
	if err != nil {
		return nil, &protocol.Problem{Code: protocol.BadCondition, Message: err.Error()}
	}
	marks := &marks{first: v.start(), apart: max(markGap, v.replay.Progress().Length.Seconds()/2000), newest: map[string]int{}, list: []mark{}}
	var notifications atomic.Uint64
	var changes changeFilter
	streams, err := v.findStreams(ctx)
	if err != nil {
		return nil, err
	}
	_, err = v.searchEach(ctx, streams, func(stream runs.Run, number int) (search.Config, error) {
		offsets := v.clockOffsets(stream)
		format := func(dst []byte, n *protocol.Notify) []byte {
			if changes.isRepeat(number, n.Robot, n.Subscriptions[0]) || !v.isReplayed(n.Time-offsets[n.Robot]) {
				return dst
			}
			notifications.Add(1)
			return formatMark(dst, n)
		}
		write := func(_ uint64, text []byte) error { return marks.add(text, offsets) }
		return search.Config{Query: q, Format: format, Write: write}, nil
	})
	if err != nil {
		return nil, err
	}
	return &struct {
		Marks         []mark `json:"marks"`
		Notifications uint64 `json:"notifications"`
		More          bool   `json:"more"` // not all of them are among the marks
	}{marks.list, notifications.Load(), marks.more}, nil
}

// formatMark words a notification for marks.add: its time, and the robot. That a
// condition has become false is none.
func formatMark(dst []byte, n *protocol.Notify) []byte {
	for _, s := range n.Subscriptions {
		if s.State != nil && !*s.State {
			return dst
		}
	}
	dst = strconv.AppendFloat(dst, n.Time, 'g', -1, 64)
	return append(append(dst, ' '), n.Robot...)
}

// marks gathers notifications: those of a robot that are close together are one mark.
type marks struct {
	first, apart float64 // s
	list         []mark
	newest       map[string]int // robot → in list
	more         bool
}

// add takes a result of formatMark, and the clockOffsets of its stream.
func (m *marks) add(text []byte, offsets map[string]float64) error {
	word, robot, found := bytes.Cut(text, []byte(" "))
	if !found {
		return nil
	}
	t, err := strconv.ParseFloat(string(word), 64)
	if err != nil {
		return err
	}
	m.addAt(string(robot), t-(m.first+offsets[string(robot)]))
	return nil
}

func (m *marks) addAt(robot string, t float64) {
	if i, had := m.newest[robot]; had && t >= m.list[i].From && t-m.list[i].To <= m.apart {
		m.list[i].To = max(m.list[i].To, t)
		m.list[i].Count++
		return
	}
	if len(m.list) == maxMarks {
		m.more = true
		return
	}
	m.newest[robot] = len(m.list)
	m.list = append(m.list, mark{Robot: robot, From: t, To: t, Count: 1})
}

// decodeStrictly reads a JSON object whose fields are all known.
func decodeStrictly(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return &protocol.Problem{Code: protocol.BadMessage, Message: err.Error()}
	}
	return nil
}
