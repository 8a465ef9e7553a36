//go:build !unix

package store

import (
	"os"

	"callboard/bridge/overlay/api"
)

// lockDir opens the lock file. Without flock the database's own lock is what
// keeps a second process out.
func lockDir(path string, _ api.BrokerID) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
}

func unlockDir(*os.File) error { return nil }
