package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/internal/filelock"
	"callboard/internal/safefile"
)

// owner is what a lock file tells of the process that holds it.
type owner struct {
	PID    int          `json:"pid"`
	Broker api.BrokerID `json:"broker"`
	Since  time.Time    `json:"since"`
}

// lockDir takes the data directory for this process. The lock goes with the
// process, however it ends.
func lockDir(path string, broker api.BrokerID) (*filelock.Lock, error) {
	lock, err := filelock.Acquire(path)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("%w by %s", ErrInUse, describeOwner(path))
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	text, err := json.Marshal(owner{PID: os.Getpid(), Broker: broker, Since: time.Now().Truncate(time.Second)})
	if err == nil {
		err = lock.File.Truncate(0)
	}
	if err == nil {
		_, err = lock.File.WriteAt(append(text, '\n'), 0)
	}
	if err != nil && !errors.Is(err, syscall.ENOSPC) { // a full disk is no reason not to start
		return nil, errors.Join(fmt.Errorf("write %s: %w", path, err), lock.Unlock())
	}
	return lock, nil
}

// describeOwner names the process that holds a lock file.
func describeOwner(path string) string {
	var o owner
	text, err := safefile.Read(path, 4096)
	if err != nil || json.Unmarshal(text, &o) != nil || o.PID == 0 {
		return "another process"
	}
	return fmt.Sprintf("broker %q (process %d, since %s)", o.Broker, o.PID, o.Since.Format(time.RFC3339))
}
