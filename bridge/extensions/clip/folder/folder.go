// Package folder stores clips as files, and bounds the bytes that each rule keeps.
package folder

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/extensions/clip"
	"callboard/bridge/recording"
	"callboard/internal/safefile"
	"callboard/internal/sorting"
)

const (
	extension  = ".mcap"
	partPrefix = ".callboard-clip-" // of a file that is being written
	partSuffix = ".part"
	partAge    = time.Hour // after which such a file is taken to be left by a crash
	maxPart    = 60        // bytes of a robot's name or a label in a file name
)

// ErrTooLarge is wrapped by the error for a clip that alone exceeds its rule's keep.
var ErrTooLarge = errors.New("the clip is larger than keep")

// File is a stored clip.
type File struct {
	recording.Clip
	Path  string
	Bytes int64
}

// Store keeps the clips of any number of folders. The zero value is ready, and safe for
// concurrent use.
type Store struct {
	mu      sync.Mutex
	folders map[string]map[string]*File // by folder and name; nil: not a clip
	written map[string]bool             // paths of the clips that this store wrote and still has
}

// Prepare creates a folder and checks that files can be created in it. It removes the
// unfinished files of crashed processes.
func Prepare(dir string) error {
	f, err := create(dir)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Close(), os.Remove(f.Name())); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), partPrefix) && strings.HasSuffix(e.Name(), partSuffix) {
			if info, gone := e.Info(); gone == nil && time.Since(info.ModTime()) > partAge {
				err = errors.Join(err, remove(filepath.Join(dir, e.Name())))
			}
		}
	}
	return err
}

// create makes a temporary file. Unlike os.CreateTemp, it leaves the permissions to the umask.
func create(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	for n := 0; ; n++ {
		f, err := os.OpenFile(filepath.Join(dir, fmt.Sprint(partPrefix, os.Getpid(), "-", n, partSuffix)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
		if !errors.Is(err, fs.ErrExist) {
			return f, err
		}
	}
}

func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Write stores a clip as RULE-ROBOT-LABEL.mcap, and deletes the rule's oldest clips to make room.
// It replaces the same clip of an earlier process. Any other file keeps its name, and the clip
// gets a number.
func (s *Store) Write(c *clip.Clip, label string, files *recording.World) (_ *File, err error) {
	record := c.Record()
	dir := filepath.Clean(record.Dir)
	part, err := create(dir)
	if err != nil {
		return nil, err
	}
	f := &File{Path: s.reserve(dir, c, c.Rule+"-"+safe(c.Robot)+"-"+safe(label))}
	defer func() {
		if err != nil {
			part.Close()
			err = errors.Join(err, remove(part.Name()))
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.written, f.Path)
		}
	}()
	c.Name, c.Written = filepath.Base(f.Path), time.Now()
	if err = encode(c, part, files); err == nil {
		err = part.Sync() // before older clips are deleted for it
	}
	info, statErr := part.Stat()
	if err := cmp.Or(err, statErr); err != nil {
		return nil, err
	}
	if f.Clip, f.Bytes = c.Clip, info.Size(); f.Bytes > record.Keep {
		return nil, fmt.Errorf("%w: %d bytes; expected at most %d", ErrTooLarge, f.Bytes, record.Keep)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.prune(dir, f, record.Keep); err != nil {
		return nil, err
	}
	if err := safefile.Commit(part, f.Path); err != nil {
		return nil, err
	}
	s.folders[dir][f.Name] = f
	return f, nil
}

// encode writes a clip to an empty file. It omits the display messages if the clip would
// otherwise exceed keep.
func encode(c *clip.Clip, file *os.File, files *recording.World) error {
	plain := c.Plain()
	if err := c.Encode(file, files); err != nil {
		return err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil || size <= c.Record().Keep {
		return err
	}
	if err := file.Truncate(0); err != nil {
		return err
	}
	*c = *plain
	return c.Encode(io.NewOffsetWriter(file, 0), files)
}

// reserve returns the path for a clip.
func (s *Store) reserve(dir string, c *clip.Clip, stem string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.written == nil {
		s.written = map[string]bool{}
	}
	path := filepath.Join(dir, stem+extension)
	for n := 2; s.written[path] || taken(path, c); n++ {
		path = filepath.Join(dir, fmt.Sprint(stem, "-", n, extension))
	}
	s.written[path] = true
	return path
}

// taken reports whether a path has a file other than a clip of the same rule, robot and experiment.
func taken(path string, c *clip.Clip) bool {
	if _, err := os.Lstat(path); err != nil {
		return false // the rename reports any other error
	}
	old := read(path)
	return old == nil || old.Rule != c.Rule || old.Robot != c.Robot || old.Experiment != c.Experiment
}

// safe replaces the characters that a file system or a shell might interpret.
func safe(text string) string {
	text = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' || r == '.' {
			return r
		}
		return '_'
	}, text)
	if text = strings.ReplaceAll(text, "..", "__"); len(text) > maxPart {
		return text[:maxPart/2] + text[len(text)-maxPart/2:]
	}
	return text
}

// prune deletes the oldest clips of a new file's rule until that fits. It requires s.mu.
func (s *Store) prune(dir string, next *File, keep int64) error {
	all, err := s.list(dir, next.Rule)
	if err != nil {
		return err
	}
	total := next.Bytes
	for _, f := range all { // newest first
		if f.Path == next.Path {
			continue
		}
		if total += f.Bytes; total <= keep {
			continue
		}
		if now := read(f.Path); now != nil && now.Rule == f.Rule { // it may have been replaced
			if err := remove(f.Path); err != nil {
				return err
			}
		}
		delete(s.folders[dir], f.Name)
		delete(s.written, f.Path)
	}
	return nil
}

// List returns a rule's clips in a folder, newest first. The caller must not change them.
func (s *Store) List(dir, rule string) ([]*File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list(filepath.Clean(dir), rule)
}

// list reads the folder each time, because users and other processes change it. It opens only
// the files that are new.
func (s *Store) list(dir, rule string) (all []*File, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if s.folders == nil {
		s.folders = map[string]map[string]*File{}
	}
	old, known := s.folders[dir], map[string]*File{}
	for _, e := range entries {
		f, seen := old[e.Name()]
		if !seen && strings.HasPrefix(e.Name(), rule+"-") && strings.HasSuffix(e.Name(), extension) {
			f, seen = read(filepath.Join(dir, e.Name())), true
		}
		if seen {
			known[e.Name()] = f
		}
	}
	s.folders[dir] = known
	all = slices.DeleteFunc(slices.Collect(maps.Values(known)), func(f *File) bool { return f == nil || f.Rule != rule })
	sorting.SortFunc(all, func(a, b *File) int { return cmp.Or(b.Written.Compare(a.Written), cmp.Compare(b.Name, a.Name)) })
	return all, nil
}

// read returns nil unless a file is a readable clip under the name that it was written with.
// A copy or a link is the user's.
func read(path string) *File {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	in, err := recording.Open(path)
	if err != nil {
		return nil
	}
	defer in.Close()
	c, err := in.Clip()
	if err != nil || c == nil || c.Name != filepath.Base(path) {
		return nil
	}
	return &File{*c, path, in.Size()}
}
