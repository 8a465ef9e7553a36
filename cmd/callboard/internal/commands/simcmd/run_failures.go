package simcmd

import (
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/safetext"
)

// failureNotes describes the runs that did not pass. It shows each distinct stderr once.
type failureNotes struct {
	notes    []*failureNote
	runs     int                     // that the notes cover
	byStderr map[string]*failureNote // the note that shows it
}

// failureNote describes one run, and lists the later ones that failed in the same way.
type failureNote struct {
	name    string
	message string
	details []string
	repeats []seedRange
}

// seedRange is consecutive seeds of one combination.
type seedRange struct {
	combination string
	first, last uint64
}

func (f *failureNotes) add(r experiment.Result) {
	f.runs++
	note := &failureNote{name: r.Name(), message: fmt.Sprintf("%s: %s", r.Outcome, r.Message)}
	printed := r.Stderr + r.PlayerOutput
	earlier := f.byStderr[printed]
	switch {
	case earlier != nil && earlier.message == note.message && r.View == "": // it has no recording of its own to name
		earlier.addRepeat(r.Combination.String(), r.Seed)
		return
	case earlier != nil && r.PlayerOutput != "":
		r.PlayerOutput = "(the same as for " + earlier.name + ")"
	case earlier != nil:
		r.Stderr = "(the same as for " + earlier.name + ")"
	case printed != "":
		if f.byStderr == nil {
			f.byStderr = map[string]*failureNote{}
		}
		f.byStderr[printed] = note
	}
	note.details = r.Details()
	f.notes = append(f.notes, note)
}

func (n *failureNote) addRepeat(combination string, seed uint64) {
	if len(n.repeats) > 0 {
		latest := &n.repeats[len(n.repeats)-1]
		if latest.combination == combination && latest.last+1 == seed {
			latest.last = seed
			return
		}
	}
	n.repeats = append(n.repeats, seedRange{combination, seed, seed})
}

func (n *failureNote) String() string {
	text := safetext.Line(n.name+": "+n.message) + "\n  " + strings.Join(n.details, "\n  ")
	if len(n.repeats) == 0 {
		return text
	}
	var names []string
	for _, seeds := range n.repeats {
		names = append(names, seeds.String())
	}
	return text + "\n  The same error and stderr: " + safetext.Line(strings.Join(names, ", "))
}

func (s seedRange) String() string {
	if s.first == s.last {
		return strings.TrimSpace(fmt.Sprintf("%s seed %d", s.combination, s.first))
	}
	return strings.TrimSpace(fmt.Sprintf("%s seeds %d-%d", s.combination, s.first, s.last))
}
