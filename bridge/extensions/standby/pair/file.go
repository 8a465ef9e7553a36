package pair

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/format"
	"callboard/internal/safefile"
)

// stateFile is the small file of a side: one sector, written in place.
type stateFile struct {
	file   *os.File
	sync   func(*os.File) error
	stored standby.State // or on its way to the disk
}

func openState(dir string) (*stateFile, error) {
	path := filepath.Join(dir, "standby.state")
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	s := &stateFile{file: f, sync: syncData}
	if err := s.read(); err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w; this side's votes are lost: if the other side has all data, delete the whole directory to resynchronize this side", path, err)
	}
	return s, nil
}

func (s *stateFile) read() error {
	info, err := s.file.Stat()
	if err != nil || info.Size() == 0 { // new
		return err
	}
	b := make([]byte, format.Sector)
	if _, err := s.file.ReadAt(b, 0); err != nil {
		return err
	}
	s.stored, err = format.ParseState(b)
	return err
}

// save is done when the state is on the disk.
func (s *stateFile) save(state standby.State) error {
	if _, err := s.file.WriteAt(format.State(state), 0); err != nil {
		return err
	}
	return s.sync(s.file)
}

func (s *stateFile) Close() error { return s.file.Close() }

// nextLife returns a number for this process that is greater than that of any
// before, and not less than least.
func nextLife(dir string, least uint64) (uint64, error) {
	path := filepath.Join(dir, "standby.life")
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	if last, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
		least = max(least, last+1)
	}
	return least, safefile.Replace(path, strconv.AppendUint(nil, least, 10))
}

// keySize is that of the pair's key, in bytes.
const keySize = 32

// keyFile has the key that seals what is said on the outer line, where others could
// speak, too. Side A makes it, and B gets it over the inner line.
type keyFile struct {
	path string
	key  []byte // nil: B has not got it yet
}

func openKey(dir string, side standby.Side) (*keyFile, error) {
	k := &keyFile{path: filepath.Join(dir, "standby.key")}
	key, err := os.ReadFile(k.path)
	switch {
	case err == nil && len(key) == keySize:
		k.key = key
		return k, nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case side == standby.B:
		return k, nil
	}
	key = make([]byte, keySize)
	if _, err := rand.Read(key); err != nil {
		return nil, err
	}
	return k, k.set(key)
}

func (k *keyFile) set(key []byte) error {
	if bytes.Equal(k.key, key) {
		return nil
	}
	if err := safefile.Replace(k.path, key); err != nil {
		return err
	}
	k.key = key
	return nil
}
