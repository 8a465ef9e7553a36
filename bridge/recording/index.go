package recording

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"callboard/internal/problem"
)

// Index describes one recording: a file, or the parts that JoinParts has linked. It is immutable.
type Index struct {
	Parts    []*Survey  `json:"parts"`
	Segments []*Segment `json:"segments"` // by trial, and each trial after the time before it; at least one
	// Stretches puts the trials on one timeline, in the order of their first messages.
	Stretches []Stretch `json:"stretches"`
	// Epochs has the segment of each epoch of a world, as a number in Segments; see restarts.
	Epochs map[string][]int `json:"epochs"`
	// Joined has the trial of each robot's first record, unless that is 0.
	Joined map[string]int `json:"joined,omitempty"`

	// These are the states at the beginning of each part.
	starts   []restarts
	sessions []sessions
}

// Trials returns the number of trials.
func (x *Index) Trials() int { return x.Segments[len(x.Segments)-1].Trial + 1 }

// Of returns the survey of one of its files.
func (x *Index) Of(f *File) *Survey { return x.Parts[x.numberOf(f)] }

func (x *Index) numberOf(f *File) int {
	return slices.IndexFunc(x.Parts, func(s *Survey) bool { return s.File == f })
}

// segmentOf returns the first trial for a world that is not known.
func (x *Index) segmentOf(epoch epochOf) *Segment {
	numbers := x.Epochs[epoch.world]
	if len(numbers) == 0 {
		return x.Segments[slices.IndexFunc(x.Segments, func(s *Segment) bool { return s.Kind == Attempt })]
	}
	return x.Segments[numbers[min(epoch.number, len(numbers)-1)]]
}

// indexCache belongs to the first part of a recording.
type indexCache struct {
	mu        sync.Mutex
	index     *Index    // never replaced, because its segments are keys
	framed    []*Survey // its parts, once they were read with their frames; see Options.SkipFrames
	hasLoaded bool      // the stored index has been looked for
}

// Index returns the index of the file's recording. It reads all parts, unless the index is stored or known.
// Later readers report any damage.
func (f *File) Index(ctx context.Context) (*Index, error) { return f.index(ctx, false, nil) }

// Survey returns the file's part of its Index, with the right mounts for a ROS bag. It fails if the file cannot be read
// to its end. progress, if not nil, gets the unpacked bytes that have been read of a part, now and then.
func (f *File) Survey(ctx context.Context, progress func(offset int64)) (*Survey, error) {
	x, err := f.index(ctx, f.format == Bag, progress)
	if err != nil {
		return nil, err
	}
	s := x.Of(f)
	if f.format == Bag {
		s = f.parts()[0].indexes.framed[x.numberOf(f)]
	}
	if s.err != nil {
		return nil, s.err
	}
	return s, nil
}

// KnownIndex is Index, but returns nil instead of reading the messages.
func (f *File) KnownIndex() *Index {
	parts := f.parts()
	cache := &parts[0].indexes
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.load(parts)
	return cache.index
}

// load looks for the stored index. That of a part does not describe its recording.
func (c *indexCache) load(parts []*File) {
	if !c.hasLoaded && c.index == nil && len(parts) == 1 {
		c.index = parts[0].storedIndex()
	}
	c.hasLoaded = true
}

func (f *File) index(ctx context.Context, needsFrames bool, progress func(offset int64)) (*Index, error) {
	parts := f.parts()
	cache := &parts[0].indexes
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.load(parts)
	if cache.index != nil && (cache.framed != nil || !needsFrames) {
		return cache.index, nil
	}
	pass := newIndexer(f)
	for _, part := range parts {
		pass.beginPart(part)
		if err := part.feed(ctx, pass, needsFrames, progress); err != nil {
			return nil, err
		}
	}
	fresh := pass.end()
	cache.index = cmp.Or(cache.index, fresh)
	if needsFrames {
		cache.framed = fresh.Parts
		for _, part := range cache.framed {
			part.index = cache.index
		}
	}
	return cache.index, nil
}

// feed passes the file's records to an indexer.
func (f *File) feed(ctx context.Context, pass *indexer, needsFrames bool, progress func(offset int64)) error {
	const lookEvery = 4096 // records
	options := f.TimeOptions()
	options.SkipFrames = !needsFrames
	if f.format == Log || f.format == MCAP { // no others have resets
		options.Want = isOdometry
	}
	r, err := f.Reader(options)
	if err != nil {
		return err
	}
	defer r.Close()
	for count := 0; count%lookEvery != 0 || ctx.Err() == nil; count++ {
		rec, err := r.Next()
		if err == nil {
			pass.take(rec)
			if progress != nil && count%lookEvery == 0 {
				progress(rec.Offset)
			}
			continue
		}
		if p, isProblem := errors.AsType[*problem.Problem](err); isProblem {
			pass.part.noteProblem(p)
			continue
		}
		if err != io.EOF {
			pass.part.out.err = err
		}
		break
	}
	return ctx.Err()
}
