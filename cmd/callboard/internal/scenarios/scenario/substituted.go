package scenario

import (
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// Substituted is a Player configuration or a world, and the files that it includes, with
// each ${NAME} replaced. Its methods are safe for concurrent use.
type Substituted struct {
	texts  map[string][]byte // by the name under which the loaders open them
	world  string            // its file
	used   map[string]string // values by name
	folder string            // of the first file

	seedMayNameWorld bool

	mu   sync.Mutex
	sums map[string]string // see Checksums
}

// Substitute reads a Player configuration or a world. Its error is an *Error with the placeholders
// that have no usable value. It leaves other problems to the caller, who loads the files through Open.
func Substitute(name string, isPlayerConfig bool, values map[string]string) (*Substituted, error) {
	s := &Substituted{texts: map[string][]byte{}, used: map[string]string{}, folder: filepath.Dir(name), sums: map[string]string{}}
	if _, isBundled := bundled.Find(name); isBundled && !isPlayerConfig {
		return s, nil
	}
	var problems problem.List
	valueOf := func(p lexer.Placeholder) string {
		value, isGiven := values[p.Name]
		switch {
		case !isGiven && p.Name == lexer.SeedName:
			problems.Errorf(p.Pos, "%s", p.Unset())
			return "0"
		case !isGiven:
			problems.Errorf(p.Pos, "${%[1]s} has no value; expected --vary %[1]s=LIST%[2]s", p.Name, suggestName(p.Name, values))
			return "0" // lets the parser reach the later includes
		case strings.ContainsAny(value, "\r\n"):
			problems.Errorf(p.Pos, "the value of ${%s} has a line break; expected one line", p.Name)
		case p.InString && strings.Contains(value, `"`):
			problems.Errorf(p.Pos, "the value of ${%s} has a quotation mark, which would end this string; expected none", p.Name)
		case !p.InString && lexer.HasComment(value):
			problems.Errorf(p.Pos, "the value of ${%s} has a #, which would make the rest of this line a comment; expected it only in a string", p.Name)
		}
		if p.Name == lexer.SeedName && p.InString && s.world == "" {
			s.seedMayNameWorld = true
		}
		s.used[p.Name] = value
		return value
	}
	open := func(file string) ([]byte, error) {
		if text, isRead := s.texts[file]; isRead {
			return text, nil
		}
		data, err := s.read(file)
		if err != nil {
			return nil, err
		}
		s.texts[file] = []byte(lexer.Substitute(file, string(data), valueOf))
		return s.texts[file], nil
	}
	if !isPlayerConfig {
		s.world = name
	} else if cfg, _ := playercfg.Load(playercfg.Config{Open: open, Name: name}); cfg != nil {
		s.world, _, _ = cfg.Worldfile()
	}
	if s.world != "" {
		ParseWorld(open, s.world) // unlike LoadWorld, it opens no bitmap
	}
	if len(problems) > 0 {
		return nil, &Error{problems}
	}
	return s, nil
}

func suggestName(name string, values map[string]string) string {
	if near := problem.Nearest(name, sorting.Keys(values)); near != "" {
		return "; did you mean ${" + near + "}?"
	}
	return ""
}

// Open is ReadFile, with the placeholders replaced in configurations and worlds.
func (s *Substituted) Open(name string) ([]byte, error) {
	if text, isSubstituted := s.texts[name]; isSubstituted {
		return text, nil
	}
	return s.read(name)
}

// read is ReadFile, and notes the file's checksum.
func (s *Substituted) read(name string) ([]byte, error) {
	data, err := ReadFile(name)
	if err != nil {
		return nil, err
	}
	key := pathFrom(s.folder, name)
	sum := fmt.Sprintf("%08x", crc32.ChecksumIEEE(data))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sums[key] = sum
	return data, nil
}

// pathFrom returns the path of a file from a folder, or its name if there is none.
func pathFrom(folder, name string) string {
	from, errFolder := filepath.Abs(folder)
	to, errName := filepath.Abs(name)
	relative, err := filepath.Rel(from, to)
	if errFolder != nil || errName != nil || err != nil {
		return filepath.ToSlash(name)
	}
	return filepath.ToSlash(relative)
}

// SeedMayNameWorld reports whether a string of the Player configuration has the seed.
func (s *Substituted) SeedMayNameWorld() bool { return s.seedMayNameWorld }

// Names returns the names of the files, in no order.
func (s *Substituted) Names() []string { return slices.Collect(maps.Keys(s.texts)) }

// World returns the name of the world file, or "" if the configuration names none or does not load.
func (s *Substituted) World() string { return s.world }

// Used returns the values that the files use, by name. The caller must not modify it.
func (s *Substituted) Used() map[string]string { return s.used }

// Checksums returns those of the files that were read so far, before any replacement, by their
// paths from the folder of the first.
func (s *Substituted) Checksums() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.sums)
}

// FormatValues returns text such as "MAP=cave SPEED=0.3".
func FormatValues(values map[string]string) string {
	var pairs []string
	for _, name := range sorting.Keys(values) {
		pairs = append(pairs, name+"="+values[name])
	}
	return strings.Join(pairs, " ")
}

// ParseWorld is worldfile.Parse with the folders of STAGEPATH.
func ParseWorld(open worldfile.Open, name string) (*worldfile.File, problem.List) {
	return worldfile.Parse(open, name, stagePath()...)
}
