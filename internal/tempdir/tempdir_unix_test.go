//go:build unix

package tempdir

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"callboard/internal/filelock"
	"callboard/internal/testing/systemtest"
)

const roleVariable = "TEMPDIR_TEST_ROLE"

func TestMain(m *testing.M) {
	role := os.Getenv(roleVariable)
	if role == "" {
		os.Exit(m.Run())
	}
	if err := runOwner(role == "parent"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runOwner makes a folder and prints its path. It and its child run until standard input ends.
func runOwner(hasChild bool) error {
	dir, remove, err := Make("", "owner")
	if err != nil {
		return err
	}
	defer remove()
	if err := os.WriteFile(filepath.Join(dir, "data"), nil, 0o600); err != nil {
		return err
	}
	if hasChild {
		child := exec.Command("cat")
		child.Stdin = os.Stdin
		if err := child.Start(); err != nil {
			return err
		}
	}
	fmt.Println(dir)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// owner is a process that has made a folder.
type owner struct {
	dir   string
	input io.Closer
	kill  func() // sends SIGKILL, and waits
}

func startOwner(t *testing.T, parent, role string) owner {
	t.Helper()
	read, write, err := os.Pipe() // Wait would close a StdinPipe, and so end the child
	must(t, err)
	defer read.Close()
	t.Cleanup(func() { write.Close() })
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), roleVariable+"="+role, "TMPDIR="+parent)
	cmd.Stdin = read
	cmd.Stderr = os.Stderr
	output, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	kill := sync.OnceFunc(func() {
		must(t, cmd.Process.Kill())
		_ = cmd.Wait() // reports the signal
	})
	t.Cleanup(kill)
	lines := bufio.NewScanner(output)
	if !lines.Scan() {
		t.Fatal("the owner printed no folder")
	}
	return owner{dir: lines.Text(), input: write, kill: kill}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// makeAndRemove does what the next start of a command does.
func makeAndRemove(t *testing.T, parent string) {
	t.Helper()
	dir, remove, err := Make(parent, "next")
	must(t, err)
	must(t, remove())
	expectRemoved(t, dir)
}

func expectRemoved(t *testing.T, dir string) {
	t.Helper()
	if _, err := os.Lstat(dir); !os.IsNotExist(err) {
		t.Errorf("%s remains (error %v)", dir, err)
	}
}

func expectKept(t *testing.T, dir string) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(dir, "data")); err != nil {
		t.Errorf("the folder was not kept: %v", err)
	}
}

func TestOnlyKilledOwnersLoseTheirFolders(t *testing.T) {
	parent := t.TempDir()
	live := startOwner(t, parent, "alone")
	killed := startOwner(t, parent, "alone")
	killed.kill()
	expectKept(t, killed.dir)
	makeAndRemove(t, parent)
	expectRemoved(t, killed.dir)
	expectKept(t, live.dir)
}

func TestChildKeepsFolderOfKilledParent(t *testing.T) {
	parent := t.TempDir()
	killed := startOwner(t, parent, "parent")
	killed.kill()
	makeAndRemove(t, parent)
	expectKept(t, killed.dir)

	lockFile, err := os.Open(filepath.Join(killed.dir, lockName))
	must(t, err)
	must(t, killed.input.Close())
	must(t, syscall.Flock(int(lockFile.Fd()), syscall.LOCK_EX)) // waits until the child has exited
	must(t, lockFile.Close())
	makeAndRemove(t, parent)
	expectRemoved(t, killed.dir)
}

// Each case changes an abandoned folder, and returns where its data must remain.
func TestOtherFoldersAreKept(t *testing.T) {
	cases := map[string]func(t *testing.T, dir string) string{
		"older release": func(t *testing.T, dir string) string {
			must(t, os.Remove(filepath.Join(dir, lockName)))
			return dir
		},
		"not yet locked": func(t *testing.T, dir string) string {
			must(t, os.Truncate(filepath.Join(dir, lockName), 0))
			return dir
		},
		"renamed": func(t *testing.T, dir string) string {
			must(t, os.Rename(dir, dir+"-saved"))
			return dir + "-saved"
		},
		"linked folder": func(t *testing.T, dir string) string {
			target := filepath.Join(t.TempDir(), filepath.Base(dir))
			must(t, os.Rename(dir, target))
			must(t, os.Symlink(target, dir))
			return dir
		},
		"linked lock file": func(t *testing.T, dir string) string {
			target := filepath.Join(t.TempDir(), lockName)
			must(t, os.Rename(filepath.Join(dir, lockName), target))
			must(t, os.Symlink(target, filepath.Join(dir, lockName)))
			return dir
		},
		"link in the folder": func(t *testing.T, dir string) string {
			target := t.TempDir()
			must(t, os.Rename(filepath.Join(dir, "data"), filepath.Join(target, "data")))
			must(t, os.Symlink(target, filepath.Join(dir, "link")))
			return target
		},
		"another user": func(t *testing.T, dir string) string {
			systemtest.Require(t)
			if os.Geteuid() != 0 {
				t.Skip("only root can change the owner of a folder")
			}
			must(t, os.Chown(dir, 1, 1))
			return dir
		},
	}
	for name, change := range cases {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			killed := startOwner(t, parent, "alone")
			killed.kill()
			kept := change(t, killed.dir)
			makeAndRemove(t, parent)
			expectKept(t, kept)
		})
	}
}

// Folders that are made, removed and made again at the same time do not disturb each other.
func TestConcurrentOwners(t *testing.T) {
	parent := t.TempDir()
	use := func(dir string, remove func() error, err error) {
		if err != nil {
			t.Error(err)
			return
		}
		if _, err := filelock.Acquire(filepath.Join(dir, lockName)); err != filelock.ErrLocked {
			t.Errorf("locking a folder in use: got %v, want %v", err, filelock.ErrLocked)
		}
		if err := remove(); err != nil {
			t.Error(err)
		}
	}
	var owners sync.WaitGroup
	for range 8 {
		owners.Go(func() {
			for range 50 {
				dir, remove, err := Make(parent, "busy")
				use(dir, remove, err)
			}
		})
	}
	owners.Wait()
}
