package folder

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"callboard/internal/safefile"
)

// Pending describes a clip whose event has happened, and which is still only in memory.
type Pending struct {
	Rule     string    `json:"rule"`
	Robot    string    `json:"robot"`
	Happened time.Time `json:"happened"` // the first event
	Dir      string    `json:"dir"`
}

// SavePending atomically replaces the list of pending clips at path. An empty list has no file.
func SavePending(path string, clips []Pending) error {
	if len(clips) == 0 {
		return remove(path)
	}
	text, err := json.Marshal(clips)
	if err != nil {
		return err
	}
	return safefile.Replace(path, append(text, '\n'))
}

// Lost returns the clips that an earlier process listed at path and did not write.
func (s *Store) Lost(path string) ([]Pending, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var clips []Pending
	if err := json.Unmarshal(text, &clips); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	// The process may have been killed between writing a clip and saving the list.
	written := map[[2]string][]*File{}
	return slices.DeleteFunc(clips, func(p Pending) bool {
		key := [2]string{p.Dir, p.Rule}
		if _, listed := written[key]; !listed {
			written[key], _ = s.List(p.Dir, p.Rule) // the clips of an unreadable folder count as lost
		}
		return slices.ContainsFunc(written[key], func(f *File) bool { return f.Robot == p.Robot && f.Happened.Equal(p.Happened) })
	}), nil
}
