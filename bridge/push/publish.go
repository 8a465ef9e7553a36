package push

import (
	"context"
	"fmt"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

type refusalBroker interface {
	NoteRefusedReading(ctx context.Context, conn uint64, m *protocol.Publish)
}

// NoteRefusedReading reports a reading that the broker will not get. It outdates only this session's own events.
func (s *session) NoteRefusedReading(ctx context.Context, m *protocol.Publish) {
	broker, takesRefusals := s.server.config.Broker.(refusalBroker)
	if !takesRefusals || !s.hello.Load() {
		return
	}
	if !s.grant.Publish {
		m = &protocol.Publish{} // one record for all devices
	}
	broker.NoteRefusedReading(ctx, s.conn, m)
}

// Publish checks the client's rights and passes a reading to the broker.
func (s *session) Publish(ctx context.Context, m *protocol.Publish) error {
	if err := s.may(protocol.OpPublish, func(g *clientapi.Grant) bool { return g.Publish }); err != nil {
		s.NoteRefusedReading(ctx, m)
		return err
	}
	if !s.grant.Allows(m.Robot) {
		s.NoteRefusedReading(ctx, m)
		return &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow publishing for robot %.64q", m.Robot)}
	}
	broker, ok := s.server.config.Broker.(clientapi.PublishBroker)
	if !ok {
		return badMessage("this broker does not accept published readings")
	}
	return broker.Publish(ctx, s.conn, m)
}
