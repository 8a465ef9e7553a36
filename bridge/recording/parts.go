package recording

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// A recording that is cut by size or time is in several files: lab.mcap,
// lab-2.mcap, lab-3.mcap, … Each can be read by itself.

// PartName is the name of the n-th file, from 1, of a recording into name.
func PartName(name string, n int) string {
	if n <= 1 {
		return name
	}
	ending := filepath.Ext(name)
	return fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ending), n, ending)
}

var numbered = regexp.MustCompile(`^(.*)-([0-9]+)(\.[^./\\]*)?$`)

// ParsePartName reverses PartName, and drops an ending such as .gz. A name without a number is part 1.
func ParsePartName(path string) (first string, n int) {
	path = TrimCompression(path)
	match := numbered.FindStringSubmatch(path)
	if match == nil {
		return path, 1
	}
	n, _ = strconv.Atoi(match[2]) // too large a number names no file
	return match[1] + match[3], n
}

// Part names the neighbours of a file in a rotated recording, without their folder.
type Part struct {
	Previous string `json:"previous,omitempty"`
	Next     string `json:"next,omitempty"` // if that name was taken, the next part has a higher number
}

// partMetadata names the metadata record of an MCAP file.
const partMetadata = "callboard.part"

// PartWriter is a Writer whose file shows whether it is the whole recording.
type PartWriter interface {
	Writer
	// BeginPart precedes Write. It takes the name of the previous part, or "".
	BeginPart(previous string) error
	// NoteWorld follows BeginPart. It takes the world of the recording, or nil.
	NoteWorld(w *World) error
	// ContinueIn precedes Close, unless this is the last part.
	ContinueIn(next string)
}

// BeginPart implements PartWriter.
func (w *MCAPWriter) BeginPart(previous string) error {
	_, w.part.Previous = filepath.Split(previous)
	return nil
}

// ContinueIn implements PartWriter.
func (w *MCAPWriter) ContinueIn(next string) { w.part.Next = filepath.Base(next) }

// BeginPart implements PartWriter. It also seals the log.
func (l *LogWriter) BeginPart(previous string) error {
	_, name := filepath.Split(previous)
	err := l.writeRemark(sealBegin, sealRemark{Part: Part{Previous: name}})
	l.out.sum = &lineSum{}
	return err
}

// ContinueIn implements PartWriter.
func (l *LogWriter) ContinueIn(next string) { l.next = filepath.Base(next) }
