package store

import (
	"errors"
	"fmt"
	"os"
)

// OriginLocal is the origin of a store that a broker has written directly, so that it
// may be the only copy of its records.
const OriginLocal = "local"

// Dir returns the data directory.
func (s *Store) Dir() string { return s.cfg.Dir }

// Origin returns where the store's content came from: OriginLocal, the name passed to
// Mirror, or "" if that is unknown, as in a directory last used by release d7d26e3.
func (s *Store) Origin() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.origin
}

// Mirror durably declares the store a cache of origin. After it is reopened, an append
// without another call of Mirror changes the origin to OriginLocal.
func (s *Store) Mirror(origin string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mirror = true
	return s.setOrigin(origin)
}

func (s *Store) setOrigin(origin string) error {
	if s.origin == origin {
		return nil
	}
	s.origin = origin
	return s.mark(marker{Incomplete: s.incomplete}, true)
}

// SetAside writes content to a new subdirectory, which is itself a data directory, and
// returns its path. A broker that starts from it restarts its sequences.
func (s *Store) SetAside(content *Snapshot) (string, error) {
	dir := s.unusedPath("replaced")
	if err := s.writeStore(dir, content, true); err != nil {
		return "", errors.Join(fmt.Errorf("copying the data directory: %w", err), os.RemoveAll(dir))
	}
	return dir, nil
}
