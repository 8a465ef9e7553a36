package push

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"callboard/bridge/clientapi"
	"callboard/internal/lograte"
	"callboard/subscribe/protocol"
)

type tiedSpeaker struct{ clientapi.Speaker }

func (tiedSpeaker) TiesMotion() {}

func TestOnlyClientsThatCanDriveArePingedOften(t *testing.T) {
	for _, tt := range []struct {
		name       string
		speaker    clientapi.Speaker
		credential *credential
		want       time.Duration
	}{
		{"ROS driver", tiedSpeaker{}, &credential{grant: clientapi.Grant{Command: true}}, motionPingInterval},
		{"ROS before auth", tiedSpeaker{}, nil, motionPingInterval},
		{"ROS viewer", tiedSpeaker{}, &credential{grant: clientapi.Grant{Subscribe: true}}, time.Minute},
		{"callboard.v1", nil, &credential{grant: clientapi.Grant{Command: true}}, time.Minute},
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

func TestClientWithoutPongsIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	s := &session{server: &Server{log: lograte.New(slog.New(slog.NewTextHandler(&log, nil)))}}
	for warnings, age := range []time.Duration{0, time.Minute} {
		s.liveness.began = time.Now().Add(-age)
		if s.CheckAge("a velocity", s.SentAfter()) != nil || s.CheckAlive("r0") != nil {
			t.Fatalf("refused after %v", age)
		}
		if strings.Count(log.String(), "require_pongs") != warnings {
			t.Errorf("after %v the log is %q, want %d warnings", age, log.String(), warnings)
		}
	}
}

func TestUnreadSocketIsPingedRarely(t *testing.T) {
	s := &session{server: &Server{config: Config{PingInterval: 15 * time.Second}}, speaker: tiedSpeaker{}}
	s.liveness.began = time.Now()
	pingsInAnHour := func() (pings int) {
		for range time.Hour / motionPingInterval {
			s.liveness.began = s.liveness.began.Add(-motionPingInterval)
			if !s.skipsPing() {
				s.liveness.appendPing(nil)
				pings++
			}
		}
		return pings
	}
	if pings := pingsInAnHour(); pings < 240 || pings > 270 {
		t.Errorf("%d pings, want 30 at first and then 4 a minute", pings)
	}
	s.liveness.pong("1")
	if pings := pingsInAnHour(); pings != 7200 {
		t.Errorf("%d pings after a pong, want 2 a second", pings)
	}
}
