package recording

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/player"
)

// rotation is a file's place among the parts that are read together.
type rotation struct {
	Part
	head           partHead
	isLast         bool // its recorder has closed it without a next part
	file           *File
	previous, next *rotation // nil if there is none among them
	missing        *problem.Problem
}

// partHead is what a file has up to its first message.
type partHead struct {
	isContinued bool
	hasMessage  bool
	hasLoss     bool // something is unreadable, or was not recorded
}

// JoinParts links the parts of rotated recordings, and finds those that are missing.
// Call it before the files are read.
func JoinParts(files ...*File) {
	var all []*rotation
	for _, f := range files {
		if f.format == Log || f.format == MCAP {
			f.rotation = f.readRotation()
			f.indexes = indexCache{}
			all = append(all, f.rotation)
		}
	}
	for _, later := range all {
		i := slices.IndexFunc(all, func(r *rotation) bool { return r.next == nil && r.precedes(later) && !later.leadsTo(r) })
		if i >= 0 {
			later.previous = all[i]
			all[i].next = later
		}
	}
	for _, first := range all {
		if first.previous != nil {
			continue
		}
		missing := first.findMissing()
		for r := first; r != nil; r = r.next {
			r.missing = missing
		}
	}
}

// parts returns the files that JoinParts has linked with this one, in their order. An empty last part stands alone.
func (f *File) parts() (all []*File) {
	if f.rotation == nil || f.IsEmptyLastPart() {
		return []*File{f}
	}
	first := f.rotation
	for first.previous != nil {
		first = first.previous
	}
	for r := first; r != nil && !r.file.IsEmptyLastPart(); r = r.next {
		all = append(all, r.file)
	}
	return all
}

// Follows reports whether JoinParts has found the file to be the part after another.
func (f *File) Follows(other *File) bool {
	return f.rotation != nil && f.rotation.previous != nil && f.rotation.previous == other.rotation
}

// IsEmptyLastPart reports whether JoinParts has found the file to end a recording without a
// message of its own. Readers should skip it.
func (f *File) IsEmptyLastPart() bool {
	r := f.rotation
	return r != nil && r.previous != nil && r.next == nil && !r.head.hasMessage
}

// EndsRotation reports whether the file, taken alone, is the intact but empty last part of a recording.
func (f *File) EndsRotation() bool {
	r := f.readRotation()
	return r.Previous != "" && r.isIntactAndEmpty() && r.Next == ""
}

// MissingPart returns a warning if JoinParts has found a part of the file's recording to be missing.
func (f *File) MissingPart() *problem.Problem {
	if f.rotation == nil {
		return nil
	}
	return f.rotation.missing
}

// recordedName returns the name of a file without its folder and compression.
func recordedName(path string) string { return TrimCompression(filepath.Base(path)) }

func (f *File) readRotation() *rotation {
	r := &rotation{file: f, head: f.readPartHead()}
	if stored, _ := readMetadata[Part](f, partMetadata, "part"); stored != nil { // later readers report any damage
		r.Part = *stored
		r.isLast = r.Next == ""
	} else if seal := f.seal(); seal.isSealed {
		r.Part = seal.part
		r.isLast = r.Next == "" && !seal.isCut
	} else if r.head.isContinued {
		if first, n := ParsePartName(filepath.Base(f.name)); n > 1 {
			r.Previous = PartName(first, n-1)
		}
	}
	return r
}

// position returns the present name of the recording's first part, and the number of this one.
func (r *rotation) position() (first string, n int) {
	if r.Previous == "" {
		return recordedName(r.file.name), 1
	}
	return ParsePartName(filepath.Base(r.file.name))
}

func (f *File) readPartHead() (head partHead) {
	r, err := f.Reader(Options{Want: func(*player.Device, uint8) bool { return false }})
	if err != nil {
		return partHead{hasLoss: true}
	}
	defer r.Close()
	for !head.hasMessage {
		rec, err := r.Next()
		switch {
		case err == io.EOF:
			return head
		case errors.As(err, new(*problem.Problem)):
			head.hasLoss = true
		case err != nil:
			head.hasMessage = true // so that the file is read, and its error reported
		default:
			head.isContinued = head.isContinued || rec.Continued
			head.hasMessage = rec.Kind == Data
			head.hasLoss = head.hasLoss || rec.Kind == Lost && rec.Cause != NoAnswer
		}
	}
	return head
}

// nextPath returns the path of the following part: the first likely one that exists, or else the stored name.
func (r *rotation) nextPath() string {
	first, n := r.position()
	names := []string{PartName(first, n+1)}
	if r.Next != "" {
		_, stored := ParsePartName(r.Next)
		names = []string{r.Next, PartName(first, max(stored, n+1))}
	}
	compression := strings.TrimPrefix(filepath.Base(r.file.name), recordedName(r.file.name))
	for _, name := range names {
		for _, path := range []string{r.pathOf(name) + compression, r.pathOf(name)} {
			if _, err := os.Stat(path); err == nil {
				return path
			}
		}
	}
	return r.pathOf(names[0])
}

func (r *rotation) precedes(later *rotation) bool {
	return !r.isLast && r.isNamedBefore(later) && inSameFolder(r.file.name, later.file.name)
}

func (r *rotation) isNamedBefore(later *rotation) bool {
	if later.Previous == "" { // it may have lost its beginning
		return !later.head.hasMessage && r.Next == recordedName(later.file.name)
	}
	return later.Previous == recordedName(r.file.name) || r.isRenamedWith(later)
}

// isRenamedWith reports whether two parts name each other, and have got one new name with their old numbers.
func (r *rotation) isRenamedWith(later *rotation) bool {
	first, n := r.position()
	laterFirst, laterN := later.position()
	storedFirst, _ := ParsePartName(r.Next)
	return r.Next != "" && first == laterFirst && n < laterN && later.Previous == PartName(storedFirst, n)
}

func inSameFolder(a, b string) bool {
	if filepath.Dir(a) == filepath.Dir(b) {
		return true
	}
	folderA, errA := os.Stat(filepath.Dir(a))
	folderB, errB := os.Stat(filepath.Dir(b))
	return errA == nil && errB == nil && os.SameFile(folderA, folderB)
}

func (r *rotation) leadsTo(other *rotation) bool {
	for r != nil && r != other {
		r = r.next
	}
	return r != nil
}

func (r *rotation) isIntactAndEmpty() bool {
	return !r.head.hasMessage && !r.head.hasLoss && r.file.Recognized() && r.file.seal().problem == nil
}

// findMissing describes what the parts from r on lack of their recording, or returns nil.
func (r *rotation) findMissing() *problem.Problem {
	last := r
	for part := r; part != nil; part = part.next {
		last = part
		isLinked := part.previous != nil || part.next != nil
		if isLinked && !part.head.hasMessage && !part.isIntactAndEmpty() {
			return part.file.warning("the readings of this part are lost")
		}
	}
	next := last.nextPath()
	continues := last.continuesIn(next)
	begins := "the recording begins before this part, in " + r.pathOf(r.Previous)
	switch {
	case r.Previous != "" && continues:
		return r.file.warning(begins + ", and continues in " + next + "; those and any further parts are not included")
	case r.Previous != "":
		return r.file.warning(begins + "; that and any earlier parts are not included")
	case continues:
		return last.file.warning("the recording continues in " + next + "; that and any later parts are not included")
	}
	return nil
}

// continuesIn reports whether there are readings after this part, given the path of the next one.
// Release 0.8 does not store that, so only the next file can show it.
func (r *rotation) continuesIn(path string) bool {
	f, err := Open(path)
	if err != nil {
		return r.Next != ""
	}
	defer f.Close()
	if f.format != Log && f.format != MCAP {
		return r.Next != ""
	}
	next := f.readRotation()
	if !r.precedes(next) {
		return r.Next != ""
	}
	return !next.isIntactAndEmpty() || next.Next != ""
}

// pathOf returns the path of another part.
func (r *rotation) pathOf(name string) string {
	return filepath.Join(filepath.Dir(r.file.name), filepath.Base(name))
}
