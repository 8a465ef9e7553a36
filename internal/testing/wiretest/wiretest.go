// Package wiretest pins wire formats in testdata and imitates a peer of a later release.
// With CALLBOARD_UPDATE_WIRE=1, tests append to the pinned files. They never remove a line.
package wiretest

import (
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// UnknownMessage is a message of type 200 with one field.
const UnknownMessage = "\x82\x18\xc8\x81\x63new"

// WithField returns a copy of an encoded message with one more field. The message's type
// number and field count must be below 23.
func WithField(message []byte) []byte {
	b := slices.Concat(message, []byte("\x82\x63new\x07"))
	b[2]++
	return b
}

// Golden checks that testdata/wire.golden has the current encodings, and that every
// earlier encoding in it still decodes.
func Golden(t *testing.T, current [][]byte, decode func([]byte) error) {
	t.Helper()
	const file = "testdata/wire.golden"
	pinned := read(t, file)
	for i, line := range pinned {
		b, err := hex.DecodeString(line)
		if err == nil {
			err = decode(b)
		}
		if err != nil {
			t.Errorf("%s:%d: %v", file, i+1, err)
		}
	}
	var added []string
	for _, b := range current {
		if line := hex.EncodeToString(b); !slices.Contains(pinned, line) {
			added = append(added, line)
		}
	}
	pin(t, file, pinned, added)
}

// Schema compares lines of "path encoding name" with testdata/wire.schema. It accepts a rename,
// and fails if a number changes, disappears without being retired, or is reused.
func Schema(t *testing.T, current []string) {
	t.Helper()
	const file = "testdata/wire.schema"
	pinned := read(t, file)
	added, problems := compare(pinned, current)
	for _, problem := range problems {
		t.Errorf("%s: %s", file, problem)
	}
	pin(t, file, pinned, added)
}

type entry struct{ path, shape, name string }

func parse(line string) entry {
	words := append(strings.Fields(line), "", "", "")
	return entry{words[0], words[1], words[2]}
}

// scopedName identifies an entry by its parent's path and its Go name.
func (e entry) scopedName() string { return e.path[:strings.LastIndex(e.path, ".")+1] + e.name }

func compare(pinned, current []string) (added, problems []string) {
	var retired []string
	before, byPath, byName := map[string]bool{}, map[string]entry{}, map[string]entry{}
	for _, line := range pinned {
		e := parse(line)
		before[e.path] = true
		if e.shape == "retired" {
			retired = append(retired, e.path+".")
		}
	}
	for _, line := range current {
		e := parse(line)
		byPath[e.path], byName[e.scopedName()] = e, e
		if !before[e.path] {
			added = append(added, line)
		}
	}
	for _, line := range pinned {
		old := parse(line)
		now, exists := byPath[old.path]
		namesake, named := byName[old.scopedName()]
		switch {
		case slices.ContainsFunc(retired, func(r string) bool { return strings.HasPrefix(old.path+".", r) }):
			if exists {
				problems = append(problems, fmt.Sprintf("%s reuses the retired number %s", now.name, old.path))
			}
		case named && namesake.path != old.path:
			problems = append(problems, fmt.Sprintf("%s was renumbered from %s to %s", old.name, old.path, namesake.path))
		case !exists:
			problems = append(problems, fmt.Sprintf("%q is gone; restore it, or replace its encoding with \"retired\"", line))
		case now.shape != old.shape:
			problems = append(problems, fmt.Sprintf("%q changed to %s; use a new number", line, now.shape))
		}
	}
	return added, problems
}

func read(t *testing.T, file string) []string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.FieldsFunc(string(b), func(r rune) bool { return r == '\n' })
}

func pin(t *testing.T, file string, pinned, added []string) {
	t.Helper()
	switch {
	case len(added) == 0:
	case t.Failed() || os.Getenv("CALLBOARD_UPDATE_WIRE") == "":
		t.Errorf("%s lacks these lines; if the change is intended, run with CALLBOARD_UPDATE_WIRE=1:\n%s", file, strings.Join(added, "\n"))
	default:
		if err := os.WriteFile(file, []byte(strings.Join(append(pinned, added...), "\n")+"\n"), 0o644); err != nil {
			t.Error(err)
		}
	}
}
