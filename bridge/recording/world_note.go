package recording

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"

	"callboard/player/playerlog"
)

// worldMark begins the remark of a log that was recorded with an archive of its world.
const worldMark = "## callboard-world "

// worldNote is what a log keeps of its world, in case it is moved without the archive.
type worldNote struct {
	Parameters Parameters `json:"parameters,omitempty"`
}

// NoteWorld stores the parameters of the world whose archive is beside the log. It follows
// BeginPart, and does nothing if w is nil.
func (l *LogWriter) NoteWorld(w *World) error {
	if w == nil {
		return nil
	}
	parameters, _ := w.Parameters() // readers of the archive report the error
	return l.writeRemark(worldMark, worldNote{Parameters: parameters})
}

// NoteWorld implements PartWriter. It does nothing, since the file has the whole world.
func (w *MCAPWriter) NoteWorld(*World) error { return nil }

// readWorldNote returns the note among the remarks that begin a log, or nil.
func (f *File) readWorldNote() *worldNote {
	if f.format != Log {
		return nil
	}
	in, err := f.stream()
	if err != nil {
		return nil // reading reports it
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, playerlog.MaxLine+2)
	for number := 0; number < sealHead && lines.Scan(); number++ {
		if text, found := bytes.CutPrefix(lines.Bytes(), []byte(worldMark)); found {
			note := &worldNote{}
			if json.Unmarshal(text, note) != nil {
				return nil // the seal reports the damage
			}
			return note
		}
	}
	return nil
}

// missingWorld returns a warning if a log without an archive was recorded with one, and otherwise nil.
func (f *File) missingWorld() error {
	if f.readWorldNote() == nil {
		return nil
	}
	archive := filepath.Base(WorldName(f.name))
	if firstPart, number := ParsePartName(f.name); number > 1 {
		archive += " or " + filepath.Base(WorldName(firstPart))
	}
	return f.warning(fmt.Sprintf("%s is missing, so the recorded world, zones and settings do not apply; move and rename it with the log", archive))
}
