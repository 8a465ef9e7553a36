package push

import (
	"errors"
	"sync/atomic"
	"testing"
)

func TestLastFileIsLeftForOperators(t *testing.T) {
	var isShort atomic.Bool
	s := start(t, Config{checkFiles: func() error {
		if isShort.Load() {
			return errors.New("no files")
		}
		return nil
	}})
	s.greeted(t)
	isShort.Store(true)
	for _, hello := range []string{`{"op":"hello","client":"c"}`, `{"op":"hello","subscriptions":[{"id":"a","condition":"true"}]}`} {
		program := s.dial(t, nil, nil)
		program.send(hello)
		program.expect(`{"op":"error","code":"overloaded","message":"no files"}`)
		program.closed(1013)
	}
	operator := s.greeted(t)
	operator.send(`{"op":"list","id":"a","what":"robots"}`)
	operator.next()
	if kept := s.limit.Stats().Kept; kept != 1 {
		t.Errorf("%d connections are kept, want only the first", kept)
	}
}
