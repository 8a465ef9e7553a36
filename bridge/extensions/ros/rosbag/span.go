package rosbag

import (
	"cmp"
	"math"
	"path/filepath"

	"go.yaml.in/yaml/v4"

	"callboard/internal/bagfile"
	"callboard/internal/safefile"
)

// Span is the time from a first to a last message, in nanoseconds. The zero value is unknown.
type Span struct{ Start, End int64 }

// Known reports whether the span has a duration.
func (s Span) Known() bool { return s.Start >= 0 && s.End > s.Start }

// StatedSpan returns the span that the bag's metadata.yaml or the indexes of all its files state.
func (r *Reader) StatedSpan() Span {
	if span := metadataSpan(r.path); span.Known() {
		return span
	}
	var spans []Span
	for _, p := range r.parts {
		indexed := indexedSpans(p)
		if len(indexed) == 0 {
			return Span{}
		}
		spans = append(spans, indexed...)
	}
	whole := Span{Start: math.MaxInt64}
	for _, span := range spans {
		whole.Start = min(whole.Start, span.Start)
		whole.End = max(whole.End, span.End)
	}
	return whole
}

// include widens the span to cover another.
func (s *Span) include(other Span) {
	if *s == (Span{}) {
		*s = Span{other.Start, max(other.End, 1)} // a message at time 0 must not leave it unknown
	}
	s.Start = min(s.Start, other.Start)
	s.End = max(s.End, other.End)
}

// spanOf returns the span of a file, from its messages if they were counted, or else from its index.
func spanOf(p part) (span Span) {
	switch b := p.(type) {
	case *mcapBag:
		span = cmp.Or(b.span, b.stated)
	case *sqliteBag:
		span = b.span
	case *ros1Bag:
		span = b.span
		for _, chunk := range indexedSpans(b) {
			span.include(chunk)
		}
	}
	return span
}

func indexedSpans(p part) (spans []Span) {
	switch b := p.(type) {
	case *splits:
		for _, f := range b.files {
			indexed := indexedSpans(f.part)
			if len(indexed) == 0 {
				return nil
			}
			spans = append(spans, indexed...)
		}
	case *mcapBag:
		if b.stated.Known() {
			spans = append(spans, b.stated)
		}
	case *ros1Bag:
		for _, chunk := range b.chunks {
			if len(chunk.topics) > 0 {
				spans = append(spans, Span{chunk.start, chunk.end})
			}
		}
	}
	return spans
}

// metadataSpan returns the span in a folder's metadata.yaml, if it has one.
func metadataSpan(dir string) Span {
	var metadata struct {
		Bag struct {
			Duration struct{ Nanoseconds int64 }
			Start    struct {
				Nanoseconds *int64 `yaml:"nanoseconds_since_epoch"`
			} `yaml:"starting_time"`
		} `yaml:"rosbag2_bagfile_information"`
	}
	text, err := safefile.Read(filepath.Join(dir, "metadata.yaml"), bagfile.MaxMetadata)
	if err != nil || yaml.Unmarshal(text, &metadata) != nil || metadata.Bag.Start.Nanoseconds == nil {
		return Span{}
	}
	start := *metadata.Bag.Start.Nanoseconds
	return Span{start, start + metadata.Bag.Duration.Nanoseconds}
}
