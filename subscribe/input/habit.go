package input

import "maps"

// A sustained run makes an input a stream for good, however uneven it is.
const (
	runMessages       = 16
	switchRunMessages = 40 // a person can press a button many times
	runSeconds        = 1
	restGap           = 3    // s; a longer gap ends a run
	burstGap          = 0.01 // s; closer messages count as one
)

// rhythmMemory is the number of messages without a rhythm after which an earlier one is forgotten.
const rhythmMemory = 8

// Stream describes odometry, or an undeclared input, that has turned out to be a stream. Its JSON is a stored format.
type Stream struct {
	Period      float64 `json:"period,omitempty"`    // s, roughly; 0: unknown
	Sustained   bool    `json:"sustained,omitempty"` // otherwise it has only had a rhythm, which may be chance
	AtRest      bool    `json:"at_rest,omitempty"`   // see Input.StreamsAtRest
	IsOdometry  bool    `json:"odometry,omitempty"`
	IsSimulated bool    `json:"simulated,omitempty"` // of odometry, which says nothing of a real robot at the same address
}

// habit is what an undeclared input's messages show.
type habit struct {
	Stream
	isStream   bool
	hasRhythm  bool
	memory     int  // messages until its latest rhythm is forgotten
	isRecalled bool // that rhythm was in an earlier connection

	runLength        int
	runStart, runEnd float64
}

// extendRun takes a message, and reports whether it follows a rest.
func (h *habit) extendRun(at float64) (hasRested bool) {
	switch gap := at - h.runEnd; {
	case h.runLength == 0, gap > restGap:
		hasRested = h.runLength > 0
		h.runLength = 0
		h.runStart = at
	case gap < burstGap:
		return false
	}
	h.runLength++
	h.runEnd = at
	return hasRested
}

func (h *habit) recall(known Stream) {
	known.Sustained = known.Sustained || h.Sustained
	known.AtRest = known.AtRest || h.AtRest
	h.Stream = known
	h.isStream = true
	h.isRecalled = true
	h.memory = rhythmMemory
}

// followPeriod ignores small changes, so that a stored Stream stays the same.
func (h *habit) followPeriod(measured float64) {
	if measured < burstGap && h.runLength > 1 {
		measured = (h.runEnd - h.runStart) / float64(h.runLength-1)
	}
	const tolerance = 4 // the quartile of uneven gaps varies widely
	if measured > evenRatio*h.Period || measured >= burstGap && measured < h.Period/tolerance {
		h.Period = round(measured)
	}
}

// learnHabit follows each message.
func (r *Record) learnHabit(in *Input, at moment) {
	if in.Ranges || in.habit.Sustained && in.isOdometry() {
		return
	}
	h := &in.habit
	if h.runLength == 0 {
		r.recallStream(in)
	}
	before := h.Stream
	wasStream := h.isStream
	if r.Live && in.Published { // a program's pace is not its simulator's
		in.updateHabit(at.arrival)
	} else {
		in.updateHabit(at.running)
	}
	isRemembered := in.isGuessed() || in.isOdometry() && h.Sustained
	switch {
	case h.isStream == wasStream && h.Stream == before, !isRemembered:
	case h.isStream:
		r.noteStream(in)
	default:
		delete(r.streams, in.Name)
	}
}

func (in *Input) updateHabit(at float64) {
	h := &in.habit
	hasRested := h.extendRun(at)
	isLongRun := h.runLength >= switchRunMessages || h.runLength >= runMessages && !in.Switch
	h.Sustained = h.Sustained || isLongRun && h.runEnd-h.runStart >= runSeconds
	h.hasRhythm = in.showsRhythm()
	// Whatever delays a topic's messages may also make them uneven.
	isLate := in.Topic && in.delay > MinTimeout
	switch {
	case h.hasRhythm:
		h.memory = rhythmMemory
		h.isRecalled = false
	case !isLate && (hasRested || !h.isRecalled):
		h.memory = max(0, h.memory-1)
	}
	h.isStream = h.Sustained || h.hasRhythm || h.memory > 0 && (isLate || h.isRecalled)
	if h.isStream {
		h.followPeriod(in.Period().Seconds())
	}
}

// showsRhythm reports whether the latest gaps show a stream sooner than a sustained run does.
func (in *Input) showsRhythm() bool {
	stamps := in.Period()
	switch {
	case in.Topic:
		// A simulated clock advances in steps, so steady messages can have uneven stamps. A burst
		// within one step is not steady.
		return in.isSteadyBy(stamps) || in.isSteadyBy(&in.messages) && stamps.count >= leastSteadyGaps
	case in.Switch:
		return stamps.proven()
	case in.Published: // its stamps may be those of a frozen robot
		return stamps.regular || in.messages.steady() && in.messages.seconds >= burstGap
	}
	// A program may send any message twice, but a driver that does so has begun a stream.
	isQuick := stamps.seconds > 0 && stamps.seconds <= maxQuickPeriod
	hasJustBegun := stamps.count < leastRegularGaps && !in.values.hasChanged
	return stamps.regular || isQuick && (hasJustBegun || in.isPosition)
}

// isSteadyBy reports whether one of a topic's periods shows a rate. A switch that has rested needs more evidence.
func (in *Input) isSteadyBy(period *Period) bool {
	hasRested := in.running.period.rested || in.messages.rested
	if in.Switch && hasRested {
		return period.proven()
	}
	return period.steady()
}

func (r *Record) recallStream(in *Input) {
	known, found := r.streams[in.Name]
	isOfOtherServer := known.IsOdometry && known.IsSimulated != (r.Server == SimulatedServer)
	if found && !isOfOtherServer {
		in.habit.recall(known)
		in.StreamsAtRest = in.StreamsAtRest || known.AtRest
	}
}

// NoteStreamAtRest sets a base's StreamsAtRest, also for later connections.
func (r *Record) NoteStreamAtRest(base *Input) {
	base.StreamsAtRest = true
	base.habit.AtRest = true
	r.noteStream(base)
}

func (r *Record) noteStream(in *Input) {
	in.habit.IsOdometry = in.isOdometry()
	in.habit.IsSimulated = in.isOdometry() && r.Server == SimulatedServer
	r.rememberStream(in.Name, in.habit.Stream)
	r.hasOdometryChange = r.hasOdometryChange || in.isOdometry()
}

func (r *Record) rememberStream(name string, s Stream) {
	if r.streams == nil {
		r.streams = map[string]Stream{}
	}
	r.streams[name] = s
}

// TakeOdometryChange reports whether the Streams of odometry have changed since its last call.
func (r *Record) TakeOdometryChange() bool {
	hasChange := r.hasOdometryChange
	r.hasOdometryChange = false
	return hasChange
}

// Streams returns the inputs that have turned out to be streams, in any connection, by name.
func (r *Record) Streams() map[string]Stream { return maps.Clone(r.streams) }

// ExpectStreams takes the Streams of an earlier observer. A dead stream's last message may be sent
// again, and would otherwise pass for an event.
func (r *Record) ExpectStreams(all map[string]Stream) {
	for name, known := range all {
		r.rememberStream(name, known)
		if in := r.Find(name); in != nil {
			r.recallStream(in)
		}
	}
}

// HasLostRhythm reports whether an input is silent only because a short rhythm, which may have been
// chance, has made it a stream.
func (r *Record) HasLostRhythm(in *Input) bool {
	mayBeChance := in.isGuessed() && in.IsStream() && !in.habit.Sustained
	if !mayBeChance || !r.acceptsRest(in) || in.lacksPublisher {
		return false
	}
	expiry := r.Expiry(in, Need{})
	return !expiry.Current() && expiry.Fault == Silent
}

// ForgetRhythm makes an undeclared input report events again, until it shows a new rhythm.
func (r *Record) ForgetRhythm(in *Input) {
	delete(r.streams, in.Name)
	in.habit = habit{}
	in.messages = Period{}
	in.formerGaps = 0
	in.arrival.period = Period{}
	in.running.period = Period{}
	in.onTimePeriod = 0
}
