// Package natsconn reaches servers of NATS: what the parts of a broker and the commands
// that use NATS have in common.
package natsconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/internal/deadline"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Options say how a connection is to be.
type Options struct {
	Name   string       // of this client, for the server's lists
	Logger *slog.Logger // default: discard
	Waits  func()       // called once if no server answers at first; nil: nothing is
	More   []nats.Option
}

// A server that is gone without a word is missed after pingEach and one more; another
// one is tried within redialEach.
const (
	pingEach    = time.Second
	redialEach  = 100 * time.Millisecond
	connectWait = 2 * time.Second
	tryAgain    = 500 * time.Millisecond
)

// Connect waits for a NATS server until ctx ends. The connection is made again for as
// long as it takes; what is published meanwhile is an error. An error is one that does
// not pass. After an unknown server error, the connection stays closed; see Use.
func Connect(ctx context.Context, c config.NATS, o Options) (*nats.Conn, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	options := []nats.Option{
		nats.Name(o.Name), nats.MaxReconnects(-1), nats.ReconnectBufSize(-1), nats.IgnoreAuthErrorAbort(),
		nats.Timeout(connectWait), nats.PingInterval(pingEach), nats.MaxPingsOutstanding(1),
		nats.NoCallbacksAfterClientClose(), nats.FlusherTimeout(connectWait), nats.ReconnectWait(redialEach), nats.ReconnectJitter(redialEach, redialEach),
		nats.DisconnectErrHandler(func(c *nats.Conn, err error) {
			o.Logger.Warn("connection to NATS lost", "error", cmp.Or(err, c.LastError()))
		}),
		nats.ReconnectHandler(func(c *nats.Conn) { o.Logger.Info("reconnected to NATS", "url", serverURL(c)) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { o.Logger.Warn("NATS", "error", err) }),
	}
	options = append(append(options, credentials(c)...), o.More...)
	servers := strings.Join(c.Servers, ",")
	for told := false; ; told = true {
		conn, err := nats.Connect(servers, options...)
		var invalid *url.Error
		switch {
		case err == nil:
			return conn, nil
		case errors.As(err, &invalid): // its text quotes the password
			return nil, fmt.Errorf("NATS at %s: invalid URL; expected nats://HOST:PORT, with any credentials percent-encoded", c)
		case !unreached(err):
			return nil, fmt.Errorf("NATS at %s: %w", c, err)
		case !told && o.Waits != nil:
			o.Waits()
		}
		if !deadline.Pause(ctx, tryAgain) {
			return nil, ctx.Err()
		}
	}
}

// serverURL returns the connected server's URL without a password or token.
func serverURL(conn *nats.Conn) string {
	return config.NATS{Servers: []string{conn.ConnectedUrl()}}.String()
}

// unreached reports whether no server has answered, rather than one has refused.
func unreached(err error) bool {
	var network *net.OpError
	return errors.Is(err, nats.ErrNoServers) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, io.EOF) ||
		errors.As(err, &network) && network.Op != "remote error" // which is an alert of TLS
}

// Passes reports whether an error is one that passes: servers that cannot answer yet,
// as those of a cluster that has no leader.
func Passes(err error) bool {
	var refused *jetstream.APIError
	if errors.As(err, &refused) {
		return refused.ErrorCode == noPeers || refused.Code == 503 && refused.ErrorCode != jetstream.JSErrCodeJetStreamNotEnabled && refused.ErrorCode != jetstream.JSErrCodeJetStreamNotEnabledForAccount
	}
	for _, passing := range []error{
		context.DeadlineExceeded, nats.ErrTimeout, nats.ErrNoResponders, nats.ErrConnectionReconnecting, nats.ErrDisconnected, nats.ErrReconnectBufExceeded, nats.ErrStaleConnection,
		jetstream.ErrNoStreamResponse, jetstream.ErrNoHeartbeat, ErrBehind,
	} {
		if errors.Is(err, passing) {
			return true
		}
	}
	return false
}

// IsConflict reports whether a write named a last sequence that is not the last one any
// more: somebody else has written. Servers say so in one way of a stream of their own,
// and in another of one that several keep.
func IsConflict(err error) bool {
	var refused *jetstream.APIError
	return errors.As(err, &refused) && (refused.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequence || refused.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequenceConstant)
}
