// Package sessionfile keeps a client's session in a file, for one process at a time.
package sessionfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	callboard "callboard/clients/go"
	"callboard/internal/charset"
	"callboard/internal/filelock"
	"callboard/internal/safefile"
	"callboard/subscribe/protocol"
)

const (
	format  = "callboard-session"
	version = 1
)

var (
	errInUse   = errors.New("another watch is using it; stop that one, or choose another file")
	errForeign = errors.New("it is not a session file; choose another name")
)

// envelope is the file's content. Without the checksum, a wrong digit could skip notifications.
type envelope struct {
	Format   string          `json:"format"`
	Version  int             `json:"version"`
	Checksum uint32          `json:"checksum"` // CRC-32 of State, without white space
	State    json.RawMessage `json:"state"`
}

// File is a locked session file. It is not safe for concurrent use.
type File struct {
	name    string // as the user gave it
	path    string // without symbolic links
	lock    *filelock.Lock
	state   callboard.State
	written []byte
	err     error
}

// Open locks and reads a file. A missing or empty file has an empty state.
func Open(name string) (*File, error) {
	f := &File{name: name, path: name}
	if err := f.load(); err != nil {
		f.Close()
		return nil, fmt.Errorf("cannot keep the session in %s: %w", name, err)
	}
	return f, nil
}

func (f *File) load() (err error) {
	if target, err := filepath.EvalSymlinks(f.name); err == nil {
		f.path = target
	}
	if info, err := os.Lstat(f.path); err == nil {
		if !info.Mode().IsRegular() {
			return errors.New("it is not a regular file")
		}
		if info.Size() > protocol.MaxHello {
			return errForeign
		}
	}
	dir, base := filepath.Split(f.path)
	f.lock, err = filelock.Acquire(dir + "." + base + ".lock")
	if errors.Is(err, filelock.ErrLocked) {
		return errInUse
	}
	if err != nil {
		return err
	}
	text, err := os.ReadFile(f.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(text) == 0 {
		return nil
	}
	f.state, err = decode(text)
	return err
}

// Name returns the name given to Open.
func (f *File) Name() string { return f.name }

// State returns the state that was last read or saved.
func (f *File) State() callboard.State { return f.state }

// Err returns the error of a Save that failed.
func (f *File) Err() error { return f.err }

// Close releases the lock.
func (f *File) Close() {
	if f.lock != nil {
		f.lock.Release()
	}
}

// Save replaces the file atomically, with one that only its owner can read.
func (f *File) Save(state callboard.State) error {
	text, err := encode(state)
	if err == nil && !bytes.Equal(text, f.written) {
		err = safefile.Replace(f.path, text)
	}
	if err != nil {
		f.err = fmt.Errorf("cannot save the session in %s: %w", f.name, err)
		return f.err
	}
	f.state = state
	f.written = text
	return nil
}

func encode(state callboard.State) ([]byte, error) {
	body, err := json.Marshal(state)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(envelope{Format: format, Version: version, Checksum: crc32.ChecksumIEEE(body), State: body})
	return append(text, '\n'), err
}

func decode(data []byte) (state callboard.State, err error) {
	text := charset.Convert(data) // the checksum detects a replaced character
	var content envelope
	err = json.Unmarshal(text, &content)
	switch {
	case err != nil && bytes.Contains(text, []byte(`"`+format+`"`)):
		return state, damaged(err)
	case bytes.IndexByte(text, 0) >= 0:
		return state, fmt.Errorf("%w (%s)", errForeign, charset.NULMessage)
	case err != nil || content.Format != format:
		return state, errForeign
	case content.Version != version:
		return state, fmt.Errorf("it has version %d, expected %d; use the callboard that wrote it", content.Version, version)
	}
	body, err := json.Marshal(content.State)
	if err != nil || crc32.ChecksumIEEE(body) != content.Checksum {
		return state, damaged(errors.New("wrong checksum"))
	}
	if err := json.Unmarshal(body, &state); err != nil {
		return state, damaged(err)
	}
	return state, nil
}

func damaged(cause error) error {
	return fmt.Errorf("it is damaged (%w); delete it to start a new session, without the waiting notifications", cause)
}
