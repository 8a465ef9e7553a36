package recording

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// formatVersion is the version of Callboard's extensions to Player logs and
// MCAP. A recording without one has version 1. Additions that older readers can
// safely ignore do not change it.
const formatVersion = 1

// ErrVersion is wrapped by the error for a recording in an unsupported version
// of the format. It ends the reading.
var ErrVersion = errors.New("unsupported recording format")

// checkVersion refuses a version that this program cannot read.
func checkVersion(version string) error {
	n, err := strconv.Atoi(version)
	switch {
	case version == "":
	case err != nil || n < 1:
		return fmt.Errorf("%w: version %.20q; expected a positive integer", ErrVersion, version)
	case n > formatVersion:
		return fmt.Errorf("%w: version %d is newer than version %d, which this program reads; upgrade callboard", ErrVersion, n, formatVersion)
	}
	return nil
}

// checkEventVersion reads only an event's version, since a newer format may
// have changed any other field.
func checkEventVersion(text []byte) error {
	var e struct{ Version json.RawMessage }
	if err := json.Unmarshal(text, &e); err != nil {
		return err
	}
	return checkVersion(string(e.Version))
}
