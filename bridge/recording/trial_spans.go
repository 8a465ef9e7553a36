package recording

import (
	"math"

	"callboard/player"
)

// Span is the timestamps of one world, in s.
type Span struct {
	First, Last float64
	Step        float64 // between the first two readings of a device; 0 if unknown
	IsByReset   bool    // a reset began it, so its clock continues that of the time before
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

// epochSpans finds the timestamps of each epoch.
type epochSpans map[epochOf]*epochSpan

type epochSpan struct {
	Span
	firstDevice player.Addr
}

func (e epochSpans) take(rec *Record, epoch epochOf, isByReset bool) {
	stamp := rec.Header.Timestamp
	if rec.Kind != Data || math.IsNaN(stamp) {
		return
	}
	span := e[epoch]
	if span == nil {
		span = &epochSpan{Span: Span{First: stamp, Last: stamp, IsByReset: isByReset}, firstDevice: rec.Header.Addr}
		e[epoch] = span
	}
	if span.Step == 0 && rec.Header.Addr == span.firstDevice {
		span.Step = max(0, stamp-span.First)
	}
	span.Last = max(span.Last, stamp)
}

// inTrial returns the timestamps of a trial. A refuted epoch does not move its start.
func (e epochSpans) inTrial(table trialTable, trial int) Spans {
	spans := Spans{}
	for epoch, span := range e {
		isFirst := epoch.number == 0 || table.trialOf(epoch.world, epoch.number-1) != trial
		if isFirst && table.trialOf(epoch.world, epoch.number) == trial {
			spans[epoch.world] = span.Span
		}
	}
	for epoch, span := range e {
		if whole, isKnown := spans[epoch.world]; isKnown && table.trialOf(epoch.world, epoch.number) == trial {
			whole.Last = max(whole.Last, span.Last)
			spans[epoch.world] = whole
		}
	}
	return spans
}

// leadingTo returns the timestamps of the lead-ins of a trial.
func (e epochSpans) leadingTo(table trialTable, trial int) Spans {
	spans := Spans{}
	for epoch, span := range e {
		if table.trialOf(epoch.world, epoch.number) == noTrial && table.trialFrom(epoch.world, epoch.number) == trial {
			spans[epoch.world] = span.Span
		}
	}
	return spans
}
