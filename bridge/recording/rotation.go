package recording

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/problem"
	"callboard/player"
)

// rotation is a file's place among the parts that are read together.
type rotation struct {
	Part
	head           partHead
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

func (f *File) missingPart() *problem.Problem {
	if f.rotation == nil {
		return nil
	}
	return f.rotation.missing
}

var (
	compressedEnding = regexp.MustCompile(`\.(gz|bz2|zst)$`)
	partNumber       = regexp.MustCompile(`^(.*)-([0-9]+)(\.[^.]*)?$`)
)

// recordedName returns the name that the recorder gave a file, without its folder.
func recordedName(path string) string {
	return compressedEnding.ReplaceAllString(filepath.Base(path), "")
}

func (f *File) readRotation() *rotation {
	r := &rotation{file: f, head: f.readPartHead()}
	if stored, _ := readMetadata[Part](f, partMetadata, "part"); stored != nil { // reading reports a damaged index
		r.Part = *stored
	} else if seal := f.seal(); seal.isSealed {
		r.Part = seal.part
	} else if r.head.isContinued {
		r.Previous, _ = neighbourNames(f.name, true)
	}
	return r
}

// neighbourNames derives the names of the parts around a file that does not store them.
func neighbourNames(path string, isContinued bool) (previous, next string) {
	name := recordedName(path)
	match := partNumber.FindStringSubmatch(name)
	if !isContinued || match == nil {
		return "", PartName(name, 2)
	}
	number, _ := strconv.Atoi(match[2]) // too large a number names no file
	first := match[1] + match[3]
	return PartName(first, number-1), PartName(first, number+1)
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
			head.hasLoss = head.hasLoss || rec.Kind == Lost
		}
	}
	return head
}

// nextName returns the name that the following part would have.
func (r *rotation) nextName() string {
	_, derived := neighbourNames(r.file.name, r.Previous != "")
	return cmp.Or(r.Next, derived)
}

func (r *rotation) precedes(later *rotation) bool {
	if filepath.Dir(r.file.name) != filepath.Dir(later.file.name) {
		return false
	}
	if later.Previous != "" {
		return later.Previous == recordedName(r.file.name)
	}
	return !later.head.hasMessage && r.nextName() == recordedName(later.file.name)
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
	if r.Previous != "" {
		return r.file.warning("the recording begins before this part; add " + r.pathOf(r.Previous) + " and any earlier parts")
	}
	last := r
	for part := r; part != nil; part = part.next {
		last = part
		isLinked := part.previous != nil || part.next != nil
		if isLinked && !part.head.hasMessage && !part.isIntactAndEmpty() {
			return part.file.warning("the readings of this part are lost")
		}
	}
	if next := last.pathOf(last.nextName()); last.continuesIn(next) {
		return last.file.warning("the recording continues in " + next + "; add that and any later parts")
	}
	return nil
}

// continuesIn reports whether there are readings after this part, given the path of the next one.
// Release 0.8 does not store that, so only the next file can show it.
func (r *rotation) continuesIn(path string) bool {
	compression := strings.TrimPrefix(filepath.Base(r.file.name), recordedName(r.file.name))
	if _, err := os.Stat(path); err != nil {
		path += compression
	}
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
