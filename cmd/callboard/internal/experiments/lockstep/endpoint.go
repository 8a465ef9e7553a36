package lockstep

import (
	"context"
	"iter"
	"net"
	"sync/atomic"

	"callboard/bridge/clientapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/push"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// endpoint is a broker's push.Server on loopback. As the server's push.Lockstep, it hands
// each call to the goroutine in Await and waits until that has finished it.
type endpoint struct {
	controller *Controller
	url        string
	calls      chan call
	lastConn   atomic.Uint64
	closed     <-chan struct{}
	close      func()
}

// call is work for the goroutine in Await.
type call struct {
	run  func() error
	done chan error // holds one
}

var (
	errClosed      = problem(protocol.Unavailable, "the run is over")
	errUnsupported = problem(protocol.Forbidden, "callboard run does not support tasks")
)

func problem(code protocol.Code, message string) error {
	return &protocol.Problem{Code: code, Message: message}
}

func listen(c *Controller) (*endpoint, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	e := &endpoint{controller: c, url: "ws://" + listener.Addr().String() + "/ws", calls: make(chan call)}
	limits, patience := c.config.Limits, 2*c.config.Timeout // Await reports a hang first
	server, err := push.New(push.Config{
		Broker: e, ID: source, Listener: listener, HelloTimeout: patience, StallTimeout: patience, PingInterval: patience,
		MaxSessions: limits.Connections, MaxSubscriptions: limits.ClientSubscriptions, Memory: limits.Memory,
	})
	if err != nil {
		_ = listener.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	e.closed, e.close = ctx.Done(), func() { cancel(); <-ended }
	go func() {
		defer close(ended)
		_ = server.Run(ctx) // Await reports that the controller does not connect
	}()
	return e, nil
}

func (e *endpoint) do(run func() error) error {
	c := call{run, make(chan error, 1)}
	select {
	case e.calls <- c:
	case <-e.closed:
		return errClosed
	}
	select {
	case err := <-c.done:
		return err
	case <-e.closed:
		return errClosed
	}
}

// with runs f for a connection.
func (e *endpoint) with(conn uint64, f func(*client) error) error {
	return e.do(func() error { return f(e.controller.clients[api.Conn(conn)]) })
}

// input passes a connection's message to the overlay, which answers it.
func (e *endpoint) input(conn uint64, in api.Input) error {
	return e.with(conn, func(from *client) error {
		e.controller.input(from, in)
		return nil
	})
}

func (e *endpoint) Connect(out clientapi.Outbox, _ string) uint64 {
	conn := api.Conn(e.lastConn.Add(1))
	_ = e.do(func() error { // after the end, later calls fail too
		e.controller.clients[conn] = &client{conn: conn, out: out, driven: map[string]bool{}}
		return nil
	})
	return uint64(conn)
}

// Disconnect ends the client's session, because no notification is kept for a resume.
func (e *endpoint) Disconnect(conn uint64, how clientapi.Ending) {
	_ = e.with(conn, func(from *client) error {
		e.controller.input(from, &api.Disconnected{Conn: from.conn, Closed: how.Closed, Goodbye: true})
		e.controller.blind.Disconnect(conn)
		e.controller.release(from)
		delete(e.controller.clients, from.conn)
		e.controller.pollWaiters()
		return nil
	})
}

func (e *endpoint) Hello(ctx context.Context, conn uint64, m protocol.Hello, grant clientapi.Grant) error {
	return e.with(conn, func(from *client) error {
		from.sender = robots.ConnectionOf(ctx)
		from.grant = grant
		e.controller.hello(from, m)
		return nil
	})
}

func (e *endpoint) Subscribe(_ context.Context, conn uint64, m protocol.Subscribe) error {
	return e.with(conn, func(from *client) error {
		in, _, err := e.controller.admission(from).Subscribe(m.Subscription)
		if err == nil {
			e.controller.input(from, in)
		}
		return err
	})
}

func (e *endpoint) Update(_ context.Context, conn uint64, m protocol.Update) error {
	return e.with(conn, func(from *client) error {
		in, _, err := e.controller.admission(from).Update(m)
		if err == nil {
			e.controller.input(from, in)
		}
		return err
	})
}

func (e *endpoint) Unsubscribe(_ context.Context, conn uint64, m protocol.Unsubscribe) error {
	return e.with(conn, func(from *client) error {
		from.loads.Drop(m.ID)
		e.controller.blind.Remove(conn, m.ID)
		e.controller.input(from, &api.Unsubscribe{Conn: from.conn, ID: m.ID})
		return nil
	})
}

func (e *endpoint) Ack(_ context.Context, conn uint64, m protocol.Ack) error {
	return e.with(conn, func(from *client) error { return e.controller.ack(from, m) })
}

func (e *endpoint) Task(_ context.Context, conn uint64, m any) error {
	switch m := m.(type) {
	case *protocol.Command:
		return e.input(conn, keyed(api.Conn(conn), m))
	case *protocol.Cancel:
		return e.input(conn, &api.CancelTask{Conn: api.Conn(conn), Key: m.Key})
	}
	return errUnsupported
}

func (e *endpoint) Command(ctx context.Context, _ clientapi.Grant, m protocol.Command) (any, error) {
	return e.ask(func() (any, error) {
		return e.controller.command(robots.ConnectionOf(ctx), m)
	})
}

func (e *endpoint) List(_ context.Context, what string, _ clientapi.Grant) (any, error) {
	return e.ask(func() (any, error) { return e.controller.list(what), nil })
}

// ask is do for a call with a result.
func (e *endpoint) ask(f func() (any, error)) (any, error) {
	var result any
	if err := e.do(func() (err error) { result, err = f(); return err }); err != nil {
		return nil, err
	}
	return result, nil
}

func (e *endpoint) Step(_ context.Context, conn uint64, commands iter.Seq2[protocol.Command, error]) error {
	return e.with(conn, func(from *client) error { return e.controller.step(from, commands) })
}

func (e *endpoint) Answered(message any) { e.controller.refusals.note(message) }

func (e *endpoint) RobotNews() <-chan struct{} { return nil }
