package push

import (
	"net/http"
	"strings"

	"github.com/gorilla/websocket"

	"callboard/bridge/clientapi"
	"callboard/internal/unsent"
	"callboard/subscribe/protocol"
)

const subprotocolHeader = "Sec-Websocket-Protocol"

// routeUpgrades sends WebSocket handshakes at / to the path of their dialect, because
// many ROS clients take only a host and a port. It also joins the offered subprotocols
// into one header line, which is all that the WebSocket library reads.
func (s *Server) routeUpgrades(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if websocket.IsWebSocketUpgrade(r) {
			r = r.Clone(r.Context())
			r.Header.Set(subprotocolHeader, strings.Join(r.Header.Values(subprotocolHeader), ","))
			if r.URL.Path == "/" {
				r.URL.Path = s.dialectPath(websocket.Subprotocols(r))
			}
		}
		next.ServeHTTP(w, r)
	})
}

// dialectPath returns the path of the first known subprotocol. rosbridge has no subprotocol.
func (s *Server) dialectPath(offered []string) string {
	for _, name := range offered {
		for path, dialect := range s.config.Dialects {
			if chosen, _ := dialect.Choose([]string{name}); chosen != "" {
				return path
			}
		}
	}
	return "/rosbridge"
}

// webSocket upgrades requests and serves the sessions.
func (s *Server) webSocket(dialect clientapi.Dialect) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := s.listedOrigin(r)
		if !s.mayRead(r) {
			s.refuseOrigin(w, r)
			return
		}
		shown, ok, given := s.shown(r)
		if given && !ok {
			s.unauthorized(w, r, true)
			return
		}
		subprotocol, ok := dialect.Choose(websocket.Subprotocols(r))
		if !ok {
			s.metrics.refused.Of("handshake").Inc()
			refuse(w, http.StatusBadRequest, protocol.BadMessage, "none of the requested subprotocols is supported")
			return
		}
		conn := connOf(r)
		if s.limit.Full(conn.RemoteAddr()) || !s.enter() {
			s.metrics.refused.Of("full").Inc()
			w.Header().Set("Retry-After", "5")
			refuse(w, http.StatusServiceUnavailable, protocol.Overloaded, noRoom)
			return
		}
		session, err := s.upgrade(w, r, subprotocol)
		if err != nil {
			s.running.Done()
			s.metrics.refused.Of("handshake").Inc()
			return // the library has answered
		}
		if given {
			session.grant = &shown.grant
			session.credential.Store(&shown)
		}
		session.place, session.origin = conn, origin
		session.isProxied = isProxied(r)
		s.add(session)
		session.checkAccess() // SetAccess may have run during the handshake
		// The request ends here: what it holds would cost more than the session.
		go session.serve(s.sessionContext, dialectFor(dialect, r))
	})
}

// dialectFor lets a dialect adapt its defaults to the handshake.
func dialectFor(d clientapi.Dialect, r *http.Request) clientapi.Dialect {
	if adaptable, ok := d.(interface {
		ForRequest(*http.Request) clientapi.Dialect
	}); ok {
		return adaptable.ForRequest(r)
	}
	return d
}

// upgrade does the WebSocket handshake.
func (s *Server) upgrade(w http.ResponseWriter, r *http.Request, subprotocol string) (*session, error) {
	upgrader := websocket.Upgrader{
		EnableCompression: s.lockstep == nil,                        // on loopback it only costs time
		WriteBufferPool:   &s.writeBuffers,                          // the library writes nothing but the handshake; it reads through the hijacker's buffer
		CheckOrigin:       func(*http.Request) bool { return true }, // webSocket has looked
	}
	if subprotocol != "" {
		upgrader.Subprotocols = []string{subprotocol}
	}
	h := &hijacker{ResponseWriter: w, extension: chooseDeflate(r.Header)}
	ws, err := upgrader.Upgrade(h, r, nil)
	if err != nil {
		return nil, err
	}
	h.conn.handshaken()
	h.conn.isPackedPlain = subprotocol == protocol.SubprotocolPacked && isLoopbackAddr(h.conn.RemoteAddr()) && !isProxied(r)
	if s.lockstep == nil {
		h.conn.pacer = unsent.NewPacer(h.conn.Conn)
	}
	session := &session{server: s, key: s.keys.Add(1), ws: ws, raw: h.conn, remoteAddr: r.RemoteAddr}
	session.outbox = newOutbox(session)
	return session, nil
}
