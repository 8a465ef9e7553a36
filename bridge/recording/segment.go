package recording

import "time"

// SegmentKind says whether a Segment is a trial.
type SegmentKind string

// The kinds of segments.
const (
	Attempt  SegmentKind = ""         // a trial
	AtRest   SegmentKind = "at_rest"  // its worlds rest until the reset that begins a trial
	Underway SegmentKind = "underway" // their robots were already moving when the recording began, and a reset ends it
)

// Segment is the n-th trial of each world of a recording, or the time before that. Worlds are reset
// at different times, so the records of several segments can alternate. It is immutable.
type Segment struct {
	Kind  SegmentKind `json:"kind,omitzero"`
	Trial int         `json:"trial"` // from 0; of the other kinds, the trial that follows
	Spans Spans       `json:"spans"`
	// LiveNumbers has the Annotation.Trial of each world, by which the broker called the trial.
	LiveNumbers map[string]uint32  `json:"live"`
	Margins     map[string]Margins `json:"margins"` // by world
	Parts       []*SegmentPart     `json:"parts"`   // the files with its messages
	Absences    []absence          `json:"absences,omitzero"`
	Returns     []Return           `json:"returns,omitzero"`
	Last        location           `json:"last"` // no record of it is later

	index *Index
}

// SegmentPart is what one file has of a Segment.
type SegmentPart struct {
	Number  int     `json:"number"`  // in Index.Parts
	Opening float64 `json:"opening"` // s, the stamp of its first message
	Spans   Spans   `json:"spans"`
}

// In returns what a file has of the segment, or nil.
func (s *Segment) In(f *File) *SegmentPart {
	for _, part := range s.Parts {
		if s.index.Parts[part.Number].File == f {
			return part
		}
	}
	return nil
}

// Index returns the index that the segment is of.
func (s *Segment) Index() *Index { return s.index }

// location is the place of a message in a recording. Messages may share one.
type location struct {
	Part int   `json:"part"`
	At   int64 `json:"at"` // a line, or the offset of a chunk
}

func (l location) isAfter(other location) bool {
	return l.Part > other.Part || l.Part == other.Part && l.At > other.At
}

// locate returns the location of a message of a part. The offsets of a bag are estimates, so it has only one.
func locate(rec *Record, part int, format Format) location {
	switch format {
	case Bag:
		return location{Part: part}
	case MCAP:
		return location{part, rec.Offset}
	}
	return location{part, int64(rec.Line)}
}

// absence is a loss that counts against a segment, although its record is in another.
type absence struct {
	Robot       string    `json:"robot"`
	World       string    `json:"world"`
	Cause       LossCause `json:"cause"`
	Logged      time.Time `json:"logged,omitzero"`
	MissingFrom time.Time `json:"missing_from,omitzero"`
}

func absenceOf(rec Record) absence {
	return absence{rec.Robot, rec.World, rec.Cause, rec.Logged.UTC(), rec.MissingFrom.UTC()}
}

func (a absence) record() *Record {
	return &Record{Kind: Lost, Robot: a.Robot, World: a.World, Cause: a.Cause, Logged: a.Logged, MissingFrom: a.MissingFrom}
}

// Span is the timestamps of one world, in s.
type Span struct {
	First     float64 `json:"first"`
	Last      float64 `json:"last"`
	Step      float64 `json:"step,omitzero"`  // between the first two readings of a device; 0 if unknown
	IsByReset bool    `json:"reset,omitzero"` // a reset began it, so its clock continues that of the time before
}

// Spans has a Span for each world.
type Spans map[string]Span

// Add extends the spans by those of another file.
func (s Spans) Add(other Spans) {
	for world, span := range other {
		if known, isKnown := s[world]; isKnown {
			span = Span{First: min(span.First, known.First), Last: max(span.Last, known.Last), Step: max(span.Step, known.Step), IsByReset: span.IsByReset && known.IsByReset}
		}
		s[world] = span
	}
}
