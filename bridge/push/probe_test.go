package push

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/protocol"
)

// connectedFor returns a session whose outbox only notes its pings.
func connectedFor(age time.Duration) *session {
	s := &session{}
	s.liveness.began = time.Now().Add(-age)
	s.outbox = &outbox{session: s, writing: true}
	return s
}

// A script may answer one ping by chance, or leave it unread. Either would make it late on a fast link.
func TestOnlyAClientThatKeepsReadingIsProbedAfterASlowHello(t *testing.T) {
	for _, hasClock := range []bool{false, true} {
		s := connectedFor(time.Minute)
		s.probeSlowStart(protocol.Hello{Clock: hasClock})
		if s.outbox.pingDue != hasClock {
			t.Errorf("hello has clock: %v; a ping is due: %v", hasClock, s.outbox.pingDue)
		}
	}
}

func TestPromptHelloIsNotProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := connectedFor(slowRoundTrip)
		s.probeSlowStart(protocol.Hello{Clock: true})
		if s.outbox.pingDue {
			t.Error("a ping is due")
		}
	})
}

// A program that sleeps 1 s between its readings would keep an immediate repeat waiting for all that time.
func TestRegularProbeIsNotRepeated(t *testing.T) {
	s := connectedFor(time.Minute)
	s.outbox.Probe()
	askedAt := s.probe.askedAt
	if s.probe.takePong(askedAt, askedAt+int64(900*time.Millisecond)) {
		t.Error("a slow answer to a regular probe asks for a repeat")
	}
}
