package check

import "callboard/bridge/recording"

// skipsEmptyLastPart reports whether a file ends a rotated recording without a message of its own.
func (k *Checker) skipsEmptyLastPart(name string) bool {
	f, err := recording.Open(name)
	if err != nil {
		return false // the check of its format reports the cause
	}
	defer func() { _ = f.Close() }()
	if !f.EndsRotation() {
		return false
	}
	k.note(name, "the empty last part of a rotated recording; skipped")
	return true
}
