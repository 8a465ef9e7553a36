package push

import (
	"testing"
	"time"

	"callboard/bridge/attach"
	"callboard/subscribe/protocol"
)

type tiedSpeaker struct{ attach.Speaker }

func (tiedSpeaker) TiesMotion() {}

func TestOnlyClientsThatCanDriveArePingedOften(t *testing.T) {
	for _, tt := range []struct {
		name       string
		speaker    attach.Speaker
		credential *credential
		want       time.Duration
	}{
		{"ROS driver", tiedSpeaker{}, &credential{grant: attach.Grant{Command: true}}, motionPingInterval},
		{"ROS before auth", tiedSpeaker{}, nil, motionPingInterval},
		{"ROS viewer", tiedSpeaker{}, &credential{grant: attach.Grant{Subscribe: true}}, time.Minute},
		{"callboard.v1", nil, &credential{grant: attach.Grant{Command: true}}, time.Minute},
	} {
		s := &session{server: &Server{config: Config{PingInterval: time.Minute}}, speaker: tt.speaker}
		if s.credential.Store(tt.credential); s.pingInterval() != tt.want {
			t.Errorf("%s: pinged every %v, want %v", tt.name, s.pingInterval(), tt.want)
		}
	}
}

func TestPingOvertakesBacklog(t *testing.T) {
	s := start(t, Config{})
	c := s.neverReads(t)
	const backlog = 100
	for i := range backlog {
		s.broker.out(1).Notify(protocol.Notify{Source: "b1", Seq: uint64(i + 1), Reading: bigReading}, time.Now())
	}
	s.broker.out(1).(*outbox).ping()
	pinged := false
	c.SetPingHandler(func(string) error { pinged = true; return nil })
	for range backlog / 4 {
		if c.next(); pinged {
			return
		}
	}
	t.Error("the ping waits behind the backlog")
}
