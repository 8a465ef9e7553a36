package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"callboard/internal/safefile"
)

// Subdirectories of the data directory, which may be a mount point and is never renamed.
const (
	stagingDir  = "migrating" // the converted store, until it is in place
	originalDir = "format-2"  // the files as they were before the migration
)

// migrate converts a directory of format 2, or completes an interrupted conversion.
// Replacing the marker commits it; see DESIGN.md.
func (s *Store) migrate() error {
	left, known, err := s.readMarker()
	switch {
	case err != nil:
		return err
	case known && left.Version >= OldestVersion && left.Version <= FormatVersion:
		return s.installStaged()
	case known && left.Version != format2:
		return versionError(left.Version)
	}
	old := &format2Store{}
	err = new(Store).guarded(func() error { return old.readDatabase(s) })
	var damage *damagedError
	switch {
	case !known && !old.identified:
		return nil
	case errors.As(err, &damage):
		old = &format2Store{lost: "it was damaged: " + err.Error()}
	case err != nil:
		return err
	case !known:
		old.lose("its marker is missing or damaged")
	default:
		old.lose(left.loss(s.boot))
	}
	s.cfg.Logger.Info("migrating the store", "directory", s.cfg.Dir, "from", format2, "to", FormatVersion)
	if err := s.stage(old, left.Clean); err != nil {
		return errors.Join(fmt.Errorf("cannot migrate from format 2, so the store is unchanged: %w", err), os.RemoveAll(s.path(stagingDir)))
	}
	if err := s.install("marker", s.path("marker")); err != nil {
		return err
	}
	if old.lost != "" {
		s.lose(old.lost)
	}
	return s.installStaged()
}

// stage writes the converted store and a copy of the original to the staging directory.
func (s *Store) stage(old *format2Store, clean bool) error {
	if err := errors.Join(old.readTails(s, clean), s.stopped()); err != nil {
		return err
	}
	staging := s.path(stagingDir)
	original := filepath.Join(staging, originalDir)
	if err := errors.Join(os.RemoveAll(staging), os.MkdirAll(original, 0o700)); err != nil {
		return err
	}
	for _, name := range []string{"marker", "spool.db", tailNames[0], tailNames[1]} {
		s.step()
		if err := s.copyFile(name, original); err != nil {
			return err
		}
	}
	s.step()
	if err := s.writeStore(staging, &old.Snapshot, old.lost != ""); err != nil {
		return err
	}
	return errors.Join(s.syncDir(original), s.stopped())
}

// writeStore creates a closed store with the given content in a subdirectory.
func (s *Store) writeStore(dir string, content *Snapshot, lost bool) error {
	to, err := Open(Config{Dir: dir, Broker: s.cfg.Broker, BootID: s.cfg.BootID, noSync: s.cfg.noSync})
	if err != nil {
		return err
	}
	s.step()
	if err = to.Replace(content); err == nil {
		s.step()
		err = to.mark(marker{Clean: !lost, Incomplete: lost}, true)
	}
	return errors.Join(err, to.closeFiles(), s.syncDir(dir), s.syncDir(s.cfg.Dir))
}

// installStaged moves the remaining files of a committed migration into place. The
// database goes last: until then, releases that cannot migrate refuse the directory.
func (s *Store) installStaged() error {
	staging := s.path(stagingDir)
	if !exists(staging) || exists(filepath.Join(staging, "marker")) { // a staged marker was never committed
		return nil
	}
	if err := s.install(originalDir, s.unusedPath(originalDir)); err != nil {
		return err
	}
	for _, name := range []string{tailNames[0], tailNames[1], "spool.db"} {
		if err := s.install(name, s.path(name)); err != nil {
			return err
		}
	}
	s.cfg.Logger.Info("the store was migrated; the original files are in its subdirectory format-2", "directory", s.cfg.Dir)
	s.step()
	return os.RemoveAll(staging)
}

// install durably moves a staged file, unless it has been moved already.
func (s *Store) install(name, to string) error {
	s.step()
	if err := os.Rename(filepath.Join(s.path(stagingDir), name), to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("migrating from format 2: %w", err)
	}
	return errors.Join(s.syncDir(s.cfg.Dir), s.syncDir(s.path(stagingDir)))
}

// step marks a point between two changes to the disk.
func (s *Store) step() {
	if s.cfg.step != nil {
		s.cfg.step()
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// unusedPath returns the path of name, with a numeric suffix if that exists.
func (s *Store) unusedPath(name string) string {
	path := s.path(name)
	for n := 2; exists(path); n++ {
		path = s.path(fmt.Sprintf("%s.%d", name, n))
	}
	return path
}

// copyFile copies one of the store's files, if it exists, into dir.
func (s *Store) copyFile(name, dir string) error {
	from, err := os.Open(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(to, from); err == nil && !s.cfg.noSync {
		err = to.Sync()
	}
	return errors.Join(err, to.Close())
}

func (s *Store) syncDir(path string) error {
	if s.cfg.noSync {
		return nil
	}
	return safefile.SyncDir(path)
}
