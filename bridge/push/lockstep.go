package push

import (
	"context"
	"iter"

	"callboard/bridge/clientapi"
	"callboard/bridge/waits"
	"callboard/subscribe/protocol"
)

// Lockstep is a Broker whose clients advance a simulation with step messages. A Server
// speaks only callboard.v1 for it, and handles each connection's messages strictly in order.
type Lockstep interface {
	clientapi.Broker
	// Step applies the commands and advances the simulation. It returns once the answer is
	// in the Outbox. A command that could not be decoded comes with an error.
	Step(ctx context.Context, conn uint64, commands iter.Seq2[protocol.Command, error]) error
	// RunOf returns the run as a connection's waits see it.
	RunOf(conn uint64) waits.Run
	// Answered reports a message that the Server itself sends to a client, such as the
	// error for a malformed command. It must not block.
	Answered(message any)
}

// lockstepDialect offers its dialect connections that take steps.
type lockstepDialect struct{ clientapi.Dialect }

func (d lockstepDialect) Attach(ctx context.Context, c clientapi.Conn, subprotocol string) clientapi.Speaker {
	return d.Dialect.Attach(ctx, lockstepSession{c.(*session)}, subprotocol)
}

type lockstepSession struct{ *session }

// Step passes a step to the broker. It holds the writer's turn meanwhile, so that the
// messages of a small step take one write.
func (s lockstepSession) Step(ctx context.Context, m iter.Seq2[protocol.Command, error]) error {
	if err := s.may(protocol.OpStep, commands); err != nil {
		return err
	}
	if err := s.listLockstepRobots(ctx); err != nil {
		return err
	}
	if s.outbox.reserve() {
		defer s.write()
	}
	return s.server.lockstep.Step(ctx, s.conn, s.patterns.expandStep(m))
}
