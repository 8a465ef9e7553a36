package push

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"callboard/subscribe/protocol"
)

// Pages of other origins are kept out: a browser lets them open a WebSocket
// anywhere, and only says whose they are. Those of Config.Origins may, and read
// the API too (CORS): then a browser asks first, by OPTIONS and without a token. Pages of
// the network's other brokers may open the WebSocket and read the API: programs roam, and so do pages.

// peersTimeout is how long a handshake waits to be told the network's brokers.
const peersTimeout = 5 * time.Second

// mayUse reports whether a request comes from a page of ours, of a configured
// origin, or from no page at all.
func (s *Server) mayUse(r *http.Request) bool {
	origins := r.Header.Values("Origin")
	if len(origins) == 0 {
		return true
	}
	u, err := url.Parse(origins[0])
	return err == nil && len(origins) == 1 && (u.Host != "" && strings.EqualFold(u.Host, r.Host) || s.configured(origins[0]))
}

// mayRead reports whether a request passes mayUse, or comes from the page of another broker.
func (s *Server) mayRead(r *http.Request) bool {
	return s.mayUse(r) || s.peer(r)
}

// refuseOrigin answers a page that is kept out. Browsers hide the answer from it, so only
// the log can say what to do.
func (s *Server) refuseOrigin(w http.ResponseWriter, r *http.Request) {
	const maxLogged = 200 // bytes
	origin := r.Header.Get("Origin")
	s.metrics.refused.Of("origin").Inc()
	s.log.Warn("a page from another origin was refused; to allow it, add the origin to broker.origins", "origin", origin[:min(len(origin), maxLogged)], "remote", r.RemoteAddr)
	refuse(w, http.StatusForbidden, protocol.Forbidden, "foreign origin; expected the broker's own web UI, one of broker.origins, or none")
}

// peer reports whether a request comes from the page of another broker of the network.
func (s *Server) peer(r *http.Request) bool {
	origins := r.Header.Values("Origin")
	if len(origins) != 1 || s.config.Peers == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(r.Context(), peersTimeout)
	defer cancel()
	return slices.ContainsFunc(s.config.Peers(ctx), func(address string) bool {
		u, err := url.Parse(address)
		if err != nil || u.Host == "" {
			return false
		}
		return plainOrigin(strings.Replace(u.Scheme, "ws", "http", 1)+"://"+u.Host) == plainOrigin(origins[0])
	})
}

// configured reports whether an origin is one of the configured ones.
func (s *Server) configured(origin string) bool {
	if s.config.OtherSide != "" && plainOrigin(origin) == plainOrigin(s.config.OtherSide) {
		return true
	}
	return slices.ContainsFunc(s.access.Load().origins, func(o string) bool { return plainOrigin(o) == plainOrigin(origin) })
}

// plainOrigin writes an origin as browsers do: small, without the scheme's port.
func plainOrigin(origin string) string {
	origin = strings.ToLower(origin)
	for scheme, port := range map[string]string{"https://": ":443", "http://": ":80"} {
		if strings.HasPrefix(origin, scheme) {
			return strings.TrimSuffix(origin, port)
		}
	}
	return origin
}

// connectSources returns the connect-src of the web UI's Content-Security-Policy. It cannot
// name the brokers of a network, because they may join after the web UI has loaded.
func (s *Server) connectSources() string {
	if s.config.MayHavePeers != nil && s.config.MayHavePeers() {
		return connectSources("") + " http: https:"
	}
	return connectSources(s.config.OtherSide)
}

// connectSources returns the connect-src of a broker without neighbours.
func connectSources(otherSide string) string {
	const own = "'self' ws: wss:"
	u, err := url.Parse(otherSide)
	if err != nil || u.Host == "" {
		return own
	}
	if strings.HasPrefix(u.Host, "[") { // a policy cannot name an IPv6 address
		return own + " " + u.Scheme + "://*:" + u.Port()
	}
	return own + " " + otherSide
}

// shareAPI lets pages of configured origins and of other brokers read every answer under /api, including refusals.
func (s *Server) shareAPI(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hasOrigins := len(s.access.Load().origins) > 0 || s.config.OtherSide != "" || s.config.Peers != nil
		if strings.HasPrefix(r.URL.Path, "/api/") && hasOrigins {
			w.Header().Add("Vary", "Origin")
			if s.sharesWith(r) {
				w.Header().Set("Access-Control-Allow-Origin", r.Header.Get("Origin"))
			}
		}
		next.ServeHTTP(w, r)
	})
}

// sharesWith reports whether a request comes from a page of another origin that may read the API.
func (s *Server) sharesWith(r *http.Request) bool {
	return s.configured(r.Header.Get("Origin")) || !s.mayUse(r) && s.peer(r)
}

// preflight answers a browser that asks whether a page may send a request with a
// token to the API.
func (s *Server) preflight(w http.ResponseWriter, r *http.Request) {
	if !s.sharesWith(r) {
		s.refuseOrigin(w, r)
		return
	}
	h := w.Header()
	h.Set("Access-Control-Allow-Methods", "GET, POST")
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type")
	h.Set("Access-Control-Max-Age", "600")
	if r.Header.Get("Access-Control-Request-Private-Network") == "true" { // a public page asks for a private address
		h.Set("Access-Control-Allow-Private-Network", "true")
	}
	w.WriteHeader(http.StatusNoContent)
}
