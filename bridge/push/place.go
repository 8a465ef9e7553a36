package push

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"

	"callboard/internal/connlimit"
	"callboard/internal/metric"
	"callboard/subscribe/protocol"
)

// A connection is silent until a request has come whole, and again until the
// next one: then it gives way when others need its place. One whose client has
// said hello is kept. So neither silent sockets nor half requests, nor as many
// clients as there may be, keep an operator from /healthz or the page.

// noRoom is what a client is told that could not be kept.
const noRoom = "the connection limit is reached, in total or for this address; try again later"

// takePlace keeps the connection of a client that has said hello, or returns why it cannot.
// Nobody keeps the process's last file. A client that may only want to stop a robot
// can use it until it is evicted.
func (s *session) takePlace(m protocol.Hello) (refusal string) {
	isKept := s.hello.Load() // it has listened
	if err := s.server.config.checkFiles(); err != nil && !isKept {
		if mayOnlyStop := m.Client == "" && len(m.Subscriptions) == 0 && !m.Standby; mayOnlyStop {
			return ""
		}
		return err.Error()
	}
	if !s.place.Keep() {
		return noRoom
	}
	return ""
}

// hasOneUnkept reports whether the newest connection is the only one that could be evicted.
func (s *Server) hasOneUnkept() bool {
	stats := s.limit.Stats()
	return stats.Open-stats.Kept == 1
}

type connKey struct{}

// withConn remembers a request's connection.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, placeOf(c))
}

// connOf returns a request's connection.
func connOf(r *http.Request) *connlimit.Conn {
	return r.Context().Value(connKey{}).(*connlimit.Conn) // withConn put it there
}

// placeOf returns the connection that counts, beneath TLS.
func placeOf(c net.Conn) *connlimit.Conn {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return c.(*connlimit.Conn) // the server listens through a Limit
}

// busy marks connections while a request that has come whole is answered.
func busy(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := connOf(r)
		conn.Busy()
		defer conn.Silent()
		next.ServeHTTP(w, r)
	})
}

// measureConnections adds what the limit of connections counts.
func (s *Server) measureConnections(to *metric.Set) {
	add := func(name, help string, value func(connlimit.Stats) float64) {
		to.Func("callboard_push_connections"+name, help, func() float64 { return value(s.limit.Stats()) })
	}
	add("", "Connections that are open, those of HTTP requests included.", func(s connlimit.Stats) float64 { return float64(s.Open) })
	add("_gave_way_total", "Connections without a complete request or hello that were evicted for new ones.", func(s connlimit.Stats) float64 { return float64(s.GaveWay) })
	add("_refused_total", "New connections closed immediately because no idle connection could be evicted.", func(s connlimit.Stats) float64 { return float64(s.Refused) })
}
