package push

import (
	"context"
	"fmt"

	"callboard/bridge/attach"
	"callboard/subscribe/protocol"
)

// Publish checks the client's rights and passes a reading to the broker.
func (s *session) Publish(ctx context.Context, m *protocol.Publish) error {
	if err := s.may(protocol.OpPublish, func(g *attach.Grant) bool { return g.Publish }); err != nil {
		return err
	}
	if !s.grant.Allows(m.Robot) {
		return &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow publishing for robot %.64q", m.Robot)}
	}
	broker, ok := s.server.config.Broker.(attach.PublishBroker)
	if !ok {
		return badMessage("this broker does not accept published readings")
	}
	return broker.Publish(ctx, s.conn, m)
}
