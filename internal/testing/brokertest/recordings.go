package brokertest

import (
	"bytes"
	"testing"
	"time"

	runs "callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	callboard "callboard/clients/go"
)

// Notification waits for the next one.
func Notification(t *testing.T, c *callboard.Client, missing int) *callboard.Notification {
	t.Helper()
	deadline := time.After(Patience)
	for {
		select {
		case e, ok := <-c.Events():
			switch e := e.(type) {
			case *callboard.Notification:
				return e
			case *callboard.Gap, *callboard.Fault, *callboard.Failure, *callboard.Detached:
				t.Fatalf("unexpected %T %+v", e, e)
			}
			if !ok {
				t.Fatalf("the client ended: %v", c.Err())
			}
		case <-deadline:
			t.Fatalf("no notification any more, %d missing", missing)
		}
	}
}

// Recorded opens a recorded run from memory.
func Recorded(t *testing.T, name string, content []byte) replay.Source {
	t.Helper()
	f, err := FileOf(name, content)
	if err != nil {
		t.Fatal(err)
	}
	s, err := f.Survey(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return replay.Source{File: f, Survey: s}
}

func FileOf(name string, content []byte) (*runs.File, error) {
	return runs.New(runs.Config{R: bytes.NewReader(content), Size: int64(len(content)), Name: name})
}
