package problem

import (
	"errors"
	"io/fs"
	"strings"
)

// MisnamedError reports a missing file that exists under another spelling: with
// another letter case, or with slashes for backslashes.
type MisnamedError struct {
	Actual string // the path that exists
	Err    error  // the system's error for the path as written
}

// Error returns the system's message and the suggestion.
func (e *MisnamedError) Error() string { return e.Err.Error() + Suggestion(e) }

// Unwrap returns the system's error.
func (e *MisnamedError) Unwrap() error { return e.Err }

// Suggestion returns "; did you mean PATH?" if err wraps a MisnamedError, or else "".
func Suggestion(err error) string {
	if misnamed, ok := errors.AsType[*MisnamedError](err); ok {
		return "; did you mean " + misnamed.Actual + "?"
	}
	return ""
}

// Expecting adds "; expected WHAT" to a message, unless it ends with a suggestion.
func Expecting(message, what string) string {
	if strings.HasSuffix(message, "?") {
		return message
	}
	return message + "; expected " + what
}

// OfFile returns what is wrong with a file whose name the message has already:
// "no such file", or why it cannot be read.
func OfFile(err error) string {
	var path *fs.PathError
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "no such file" + Suggestion(err)
	case errors.As(err, &path):
		return "cannot be read: " + path.Err.Error()
	}
	return "cannot be read: " + err.Error()
}

// OfNamedFile is OfFile where the message does not have the name: "a.cfg: no such
// file". Other errors name the file themselves.
func OfNamedFile(name string, err error) string {
	if errors.Is(err, fs.ErrNotExist) {
		return name + ": " + OfFile(err)
	}
	return "cannot be read: " + err.Error()
}
