package failover

import (
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

func TestPlainVelocityEndsOnFullDisk(t *testing.T) {
	brokertest.EachSuccession(t, "real-restart", func(s *brokertest.Succession) {
		s.Connect(s.Active)
		s.LimitFiles(s.Active)
		ws, _, err := rig.Of(s).WebSocket("callboard.v1").Dial(s.Active.WebSocketURL(), nil)
		s.Must(err)
		defer ws.Close()
		s.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"hello"}`)))
		s.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"command","id":"v","robot":"r0","name":"velocity","args":[0.5],"ttl":30}`)))
		s.AwaitSpeed(0.5)
		s.Must(ws.Close())
		s.AwaitSpeed(0)
	})
}

func TestDetachedVelocitySurvivesTakeover(t *testing.T) {
	for _, how := range []string{"killed", "ended", "switched", "frozen"} {
		t.Run(how, func(t *testing.T) {
			brokertest.EachSuccession(t, "pair", func(s *brokertest.Succession) {
				s.Drive(s.Connect(s.Active), 0.5)
				s.LoseSide(how)
				time.Sleep(time.Minute) // simulated
				s.WantSpeeds(0.5)
			})
		})
	}
}

func TestSuccessorStopsALeasedVelocity(t *testing.T) {
	brokertest.EachSuccession(t, allDeployments, func(s *brokertest.Succession) {
		_, err := s.Connect(s.Active).Command(s.Ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}, TTL: 10})
		s.Must(err)
		s.AwaitSpeed(0.5)
		s.FailOver()
		s.AwaitSpeed(0)
	})
}
