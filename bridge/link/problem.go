package link

import (
	"errors"
	"io"
	"strings"
)

// describeProblem returns why a link is down, with words in place of "EOF".
func describeProblem(err error) string {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return strings.Replace(err.Error(), io.ErrUnexpectedEOF.Error(), "it closed the connection in the middle of a message", 1)
	case errors.Is(err, io.EOF):
		return strings.Replace(err.Error(), io.EOF.Error(), "it closed the connection", 1)
	}
	return err.Error()
}
