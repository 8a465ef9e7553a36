package push

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/bridge/waits"
	"callboard/internal/clock"
	"callboard/internal/connlimit"
	"callboard/internal/deadline"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"

	"callboard/internal/concurrent"
)

const (
	closeTimeout  = 2 * time.Second // for what waits, and the close frame, to be written
	lingerTimeout = time.Second     // for the client to answer a close frame
	lastCommands  = time.Second / 2 // for the commands of a client that has gone
	silentPings   = 3               // a client that is silent for so many is gone
)

// session is one client's WebSocket connection. One goroutine reads, unless the session
// is parked; another writes while something waits for the client.
type session struct {
	server  *Server
	ws      *websocket.Conn
	raw     *rawConn
	outbox  *outbox
	lanes   lanes
	keyed   keyed
	tickets tickets
	ctx     context.Context // outlives the goroutines that read
	cancel  context.CancelFunc
	pings   *time.Timer
	probe   probe
	key     uint64            // among the server's sessions
	conn    uint64            // at the broker
	speaker clientapi.Speaker // speaks the client's dialect

	unanswered unanswered
	ties       ties
	lease      lease
	waits      concurrent.Pointer[waits.Set] // nil until openWaits
	patterns   *lockstepPatterns             // nil until a controller needs them

	place      *connlimit.Conn  // kept once hello was said
	grant      *clientapi.Grant // nil until a token was shown
	hello      atomic.Bool      // hello was said and taken
	helloBy    time.Time        // when it must have begun
	anonymous  atomic.Bool      // hello gave no client id
	client     string           // the id that it gave
	listens    bool             // it only asked which side of a pair is active: another hello may follow
	inMessage  bool             // a message has begun: pings do not give it more time
	messageBy  time.Time        // when that must be complete
	stale      bool             // a message has begun or ended since the deadline was set
	taken      int64            // what the client had taken when nothing else was heard of it in time
	doubted    bool             // that is known: it was not heard of since
	goodbye    bool             // the client has said that it does not come back
	hasGivenUp bool             // the client's close frame says that the connection has failed
	isMoving   bool             // it says that the client continues on another connection
	lastLarge  uint8            // its last large message had less than 2 to the power of so many bytes
	owed       owed
	liveness   liveness
	remoteAddr string

	credential concurrent.Pointer[credential]       // nil until a token was shown
	origin     string                               // the configured origin that admitted it, if any
	isProxied  bool                                 // its request came through a proxy
	revoked    concurrent.Pointer[protocol.Problem] // why SetAccess closed it
}

// serve begins the session.
func (s *session) serve(ctx context.Context, dialect clientapi.Dialect) {
	s.tickets.id, s.tickets.clock = rand.Text(), clock.New()
	s.liveness.began, s.liveness.prefix = time.Now(), s.tickets.id[:6]
	s.ctx, s.cancel = context.WithCancel(sender.With(ctx, sender.Sender{ID: s.tickets.id, Name: s.remoteAddr}))
	s.server.metrics.sessions.Inc()
	s.conn = s.server.config.Broker.Connect(s.outbox, s.remoteAddr)
	s.speaker = dialect.Attach(s.ctx, s, s.ws.Subprotocol())
	s.outbox.begin()
	s.pings = time.AfterFunc(math.MaxInt64, s.ping)
	s.pings.Reset(s.pingInterval())
	s.ws.SetPingHandler(func(payload string) error {
		s.outbox.ponged(payload)
		return s.afterControl()
	})
	s.ws.SetPongHandler(func(payload string) error {
		if at, ok := s.liveness.pong(payload); ok {
			if needsRepeat := s.probe.takePong(at, s.liveness.now()); needsRepeat {
				s.outbox.sendProbe()
			}
			s.pinged(s.ctx, at)
		}
		return s.afterControl()
	})
	s.ws.SetCloseHandler(func(_ int, reason string) error {
		s.hasGivenUp = reason == protocol.GivenUp
		s.isMoving = reason == protocol.Moving
		return nil
	})
	s.raw.late, s.raw.renew = s.late, s.renew
	s.helloBy = time.Now().Add(s.server.config.HelloTimeout)
	s.readBy(s.helloBy)
	s.run()
}

// run reads until the session is parked, or until its connection ends.
func (s *session) run() {
	for s.read() {
		if s.park() {
			return
		}
	}
	s.end()
}

// read reads one message and does what it says. If it reports false the connection
// ends, and the outbox knows how.
func (s *session) read() bool {
	s.ws.SetReadLimit(s.frameLimit())
	kind, r, err := s.ws.NextReader()
	if err == nil {
		s.inMessage, s.stale = true, true
		s.liveness.message = s.liveness.answered.Load()
		s.lease.noteActivity()
		err = s.message(s.ctx, kind, r)
	}
	if err != nil {
		s.readFailed(err)
		return false
	}
	if !s.waitForRoom(s.ctx) {
		return false
	}
	s.inMessage, s.stale = false, true
	if s.raw.in.Buffered() == 0 { // it may be parked now
		s.renew()
		s.raw.fitBuffer()
	}
	return true
}

// renew sets the deadline for what is awaited now. Messages that have arrived together
// need none between them.
func (s *session) renew() {
	if !s.stale {
		return
	}
	switch s.stale = false; {
	case s.inMessage:
		s.messageBy = time.Now().Add(s.messageGrace())
		s.readBy(s.messageBy)
	case s.hello.Load():
		s.alive()
	default:
		s.readBy(s.helloBy)
	}
}

// park parks the session if it is one of many and between two messages. If it reports
// true, the caller must not touch the session again.
func (s *session) park() bool {
	return s.raw.parks && s.raw.in.Buffered() == 0 && !s.inMessage && s.hello.Load() && s.server.crowded() && s.server.parking.park(s)
}

// afterControl goes on after a ping or a pong. The WebSocket library would wait for
// the next frame, and an error would end the connection; so the goroutine of a session
// that is parked ends here. The library has done with the frame, and holds no lock.
func (s *session) afterControl() error {
	s.lease.noteActivity()
	s.alive()
	if s.park() {
		runtime.Goexit()
	}
	return nil
}

// end ends a session from which nothing more is read.
func (s *session) end() {
	select {
	case <-s.outbox.done:
	case <-s.ctx.Done():
	}
	s.outbox.finish(ending{reason: "lost"}) // if it had not ended: it was cut off
	if !s.outlastsConnection() {
		s.endLease()
	}
	s.raw.Close()
	<-s.outbox.done
	s.pings.Stop()
	s.closeWaits()
	s.owed.stop()
	late := deadline.AfterFunc(lastCommands, s.cancel)
	s.lanes.wait()
	late.Stop()
	s.cancel()
	s.ties.close()
	s.speaker.End()
	if s.raw.wide.Load() {
		s.server.wide.Add(-1)
	}
	end := s.outbox.ended()
	s.server.metrics.closed.Of(end.reason).Inc()
	if s.hello.Load() {
		s.logConnection("client disconnected", end.isFault(), "reason", end.reason)
	}
	s.server.config.Broker.Disconnect(s.conn, clientapi.Ending{Closed: end.reason == byClient && !s.hasGivenUp, Goodbye: s.goodbye})
	s.server.metrics.sessions.Dec()
	s.server.remove(s)
}

// ping pings the client, and has itself called again.
func (s *session) ping() {
	s.server.parking.wake(s.key)
	if s.skipsPing() || s.outbox.ping() {
		s.pings.Reset(s.pingInterval())
	}
}

// alive gives the client time again: it was heard of. Until hello it has what it
// was given at first.
func (s *session) alive() {
	if s.inMessage || !s.hello.Load() {
		return
	}
	s.doubted = false
	s.readBy(time.Now().Add(silentPings * s.server.config.PingInterval))
}

// late reports whether a client of which nothing was heard in its time has
// more: it takes what is written to it, though slowly, and its pong waits behind
// that. This keeps the connection, never a motion; see liveness.go.
func (s *session) late() bool {
	if s.inMessage || !s.hello.Load() || s.outbox.ended() != nil {
		return false
	}
	taken, more := s.raw.taken()
	if !more || s.doubted && taken <= s.taken {
		return false
	}
	s.alive()
	s.doubted, s.taken = true, taken
	return true
}

// readBy sets until when the client must be heard of. When the connection is
// ending that is soon: finish comes before the writer sets it, so that one of
// both sees the other.
func (s *session) readBy(by time.Time) {
	_ = s.raw.SetReadDeadline(by) // a closed connection says so when read from
	if s.outbox.ended() != nil {
		s.awaitClose()
	}
}

// awaitClose gives the client a while to answer a close frame.
func (s *session) awaitClose() { _ = s.raw.SetReadDeadline(time.Now().Add(lingerTimeout)) }

// waitForRoom holds the client up while it does not read its answers.
func (s *session) waitForRoom(ctx context.Context) bool {
	for !s.outbox.roomy() {
		select {
		case <-ctx.Done():
			return false
		case <-s.outbox.room:
		}
	}
	return true
}

// byClient is how a connection ends that the client closes.
const byClient = "client"

// readFailed says how the connection ends after a failed read.
func (s *session) readFailed(err error) {
	var closed *websocket.CloseError
	switch {
	case errors.Is(err, websocket.ErrReadLimit):
		s.tooLarge(s.messageLimit())
		s.linger()
	case s.outbox.ended() != nil:
		// It was ending already, and this is the client's answer or its lack.
	case errors.As(err, &closed) && closed.Code != websocket.CloseAbnormalClosure:
		s.goodbye = closed.Code == websocket.CloseNormalClosure && closed.Text == protocol.Goodbye
		s.outbox.finish(ending{status: echo(closed.Code), reason: byClient})
	case isTimeout(err) && s.inMessage:
		why := fmt.Sprintf("a message arrived too slowly; expected it within %v, or %d bytes a second", s.messageGrace(), minPace)
		s.fail(badMessage("%s", why))
		s.outbox.finish(ending{status: closeStatus(protocol.BadMessage), text: why, reason: "slow"})
		s.linger()
	case isTimeout(err) && !s.hello.Load():
		s.fail(badMessage("no hello received within %v; expected it first", s.server.config.HelloTimeout))
		s.outbox.finish(ending{status: closeStatus(protocol.BadMessage), text: "no hello", reason: "no_hello"})
		s.linger()
	case isTimeout(err):
		s.outbox.finish(ending{status: 1001, text: "nothing was received from the client", reason: "silent"})
	case isLost(err):
		s.outbox.finish(ending{reason: "lost"})
		s.raw.Close()
	case strings.Contains(err.Error(), "utf8"): // in a close frame: the library has no other word for it
		s.notUTF8()
		s.linger()
	default:
		// What is left is a fault in the frames.
		s.outbox.finish(ending{status: websocket.CloseProtocolError, text: err.Error(), reason: "protocol"})
		s.linger()
	}
}

// echo is the status that answers a close frame.
func echo(status int) int {
	if status == websocket.CloseNoStatusReceived {
		return websocket.CloseNormalClosure
	}
	return status
}

// isTimeout reports whether a read deadline has passed. The WebSocket library
// makes errors of its own of the network's.
func isTimeout(err error) bool {
	var network net.Error
	return errors.As(err, &network) && network.Timeout()
}

// isLost reports whether the connection itself has failed.
func isLost(err error) bool {
	var network net.Error
	var closed *websocket.CloseError
	return errors.As(err, &network) || errors.As(err, &closed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, os.ErrClosed) || errors.Is(err, io.ErrClosedPipe)
}

// linger reads on for a while, so that the client gets the close frame before
// the connection is reset for what it still sends.
func (s *session) linger() {
	_ = s.raw.Conn.SetReadDeadline(time.Now().Add(lingerTimeout))
	_, _ = io.Copy(io.Discard, s.raw.Conn)
}
