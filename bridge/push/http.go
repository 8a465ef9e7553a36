package push

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// maxAction is how many bytes a request for an action may have.
const maxAction = 64 << 10

// unlistedHeader names the brokers whose part a list lacks. The body stays a plain array.
const unlistedHeader = "Callboard-Unlisted"

// lists are what can be listed: at /api too.
var lists = []string{"robots", "brokers", "subscriptions"}

// handler returns the routes. Only /healthz and /readyz need no token, and
// dialects may take one later too.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { text(w, http.StatusOK, "ok\n") })
	mux.HandleFunc("GET /readyz", s.readyz)
	for path, dialect := range s.config.Dialects {
		mux.Handle("GET "+path, s.ours(s.webSocket(dialect)))
	}
	if s.config.Pair != nil {
		mux.Handle("GET "+s.config.PairPath, s.config.Pair)
	}
	mux.Handle("GET /metrics", s.ours(s.allowed(s.config.Metrics.Handler(s.figures))))
	api := func(pattern string, h http.Handler) {
		mux.Handle("GET /api/"+pattern, s.ours(s.allowed(h)))
	}
	for _, what := range lists {
		api(what, s.list(what))
	}
	if s.config.Words != nil {
		api("words", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answerCacheable(w, r, "application/json", append(protocol.AppendJSON(nil, s.config.Words()), '\n'))
		}))
	}
	if s.config.Scenario != nil {
		api("scenario", http.HandlerFunc(s.scenario))
	}
	if s.config.Clips != nil {
		s.routeClips(mux, api)
	}
	for name, give := range s.config.Extra {
		api(name, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !grantOf(r).AllRobots() {
				refuse(w, http.StatusForbidden, protocol.Forbidden, "the token does not allow all robots")
				return
			}
			answerJSON(w, http.StatusOK, append(protocol.AppendJSON(nil, give()), '\n'))
		}))
	}
	for name, do := range s.config.Actions {
		mux.Handle("POST /api/"+name, s.ours(s.allowed(s.action(s.mayUse, commandsAll, "commands to all robots", do))))
	}
	if s.config.LookBack != nil {
		mux.Handle("POST /api/lookback", s.ours(s.allowed(s.question(func(ctx context.Context, body []byte) (any, error) {
			return s.config.LookBack(ctx, body, ctx.Value(grantKey{}).(clientapi.Grant))
		}))))
	}
	if s.config.Why != nil {
		mux.Handle("POST /api/why", s.ours(s.allowed(s.question(func(ctx context.Context, body []byte) (any, error) {
			return s.config.Why(ctx, body, ctx.Value(grantKey{}).(clientapi.Grant))
		}))))
	}
	api("token", http.HandlerFunc(s.returnPassword))
	api("worlds/{name}", http.HandlerFunc(s.world))
	api("", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refuse(w, http.StatusNotFound, protocol.NotFound, "no such path: "+r.URL.Path)
	}))
	mux.Handle("OPTIONS /api/", s.ours(http.HandlerFunc(s.preflight)))
	if s.config.Page != nil {
		mux.Handle("GET /", s.ours(s.allowed(page(cacheableFiles(s.config.Page), s.connectSources))))
	}
	return s.routeUpgrades(withVersion(s.shareAPI(mux)))
}

// withVersion lets the commands recognize a broker that is too old for them.
func withVersion(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(protocol.VersionHeader, strconv.Itoa(protocol.Version))
		next.ServeHTTP(w, r)
	})
}

func (s *Server) scenario(w http.ResponseWriter, r *http.Request) {
	body, err := s.config.Scenario(grantOf(r))
	if err != nil {
		refuse(w, http.StatusConflict, protocol.Conflict, err.Error())
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	text(w, http.StatusOK, string(body))
}

func commandsAll(g *clientapi.Grant) bool { return g.Command && g.AllRobots() }

// question is an action that changes nothing, so the pages of other brokers may ask it too.
func (s *Server) question(ask func(context.Context, []byte) (any, error)) http.Handler {
	return s.action(s.mayRead, subscribes, "subscriptions", ask)
}

// action does something, if the token and the origin of the asking page allow that.
func (s *Server) action(admits func(*http.Request) bool, allows func(*clientapi.Grant) bool, what string, do func(context.Context, []byte) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		grant := grantOf(r)
		switch {
		case !admits(r):
			s.refuseOrigin(w, r)
		case !allows(&grant):
			refuse(w, http.StatusForbidden, protocol.Forbidden, "the token does not allow "+what)
		default:
			body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxAction))
			if err != nil {
				refuse(w, http.StatusBadRequest, protocol.BadMessage, err.Error())
				return
			}
			s.answer(w, r, do, body)
		}
	})
}

// answer does an action and answers what came of it.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, do func(context.Context, []byte) (any, error), body []byte) {
	result, err := do(r.Context(), body)
	var problem *protocol.Problem
	switch {
	case errors.As(err, &problem):
		answerJSON(w, http.StatusBadRequest, protocol.AppendJSON(nil, &protocol.ErrorInfo{Code: problem.Code, Message: problem.Message, Position: problem.Position}))
	case err != nil:
		refuse(w, http.StatusConflict, protocol.Conflict, err.Error())
	case result == nil:
		answerJSON(w, http.StatusOK, []byte("{}\n"))
	default:
		answerJSON(w, http.StatusOK, append(protocol.AppendJSON(nil, result), '\n'))
	}
}

func text(w http.ResponseWriter, status int, body string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(body)) // the client may have gone
}

func answerJSON(w http.ResponseWriter, status int, body []byte) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client may have gone
}

func refuse(w http.ResponseWriter, status int, code protocol.Code, message string) {
	answerJSON(w, status, protocol.AppendJSON(nil, &protocol.ErrorInfo{Code: code, Message: message}))
}

// page serves static files: scripts only from here, in no other site's frame.
func page(files http.Handler, sources func() string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'self'; img-src 'self' data: blob:; style-src 'self' 'unsafe-inline'; connect-src "+sources()+"; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		files.ServeHTTP(w, r)
	})
}

// ours refuses requests under a foreign name when anyone on this machine may
// do everything: a page of another site whose name was made to lead to
// loopback (DNS rebinding) would be of our origin. It also refuses a proxy,
// which makes a remote client look local.
func (s *Server) ours(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.access.Load().tokens.required() && arrivedOnLoopback(r) && !s.isOurName(r.Host) {
			s.metrics.refused.Of("host").Inc()
			refuse(w, http.StatusForbidden, protocol.Forbidden, "unknown host name in the request; expected localhost or an address")
			return
		}
		if !s.access.Load().allowsProxies && isProxied(r) {
			s.metrics.refused.Of("host").Inc()
			refuse(w, http.StatusForbidden, protocol.Forbidden, proxyRefusal)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func isLoopbackAddr(a net.Addr) bool {
	at, err := netip.ParseAddrPort(a.String())
	return err == nil && at.Addr().Unmap().IsLoopback()
}

// isOurName reports whether the Host of a request is an address, localhost, or
// one of the configured names.
func (s *Server) isOurName(host string) bool {
	name := hostName(host)
	if _, err := netip.ParseAddr(name); err == nil || name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return true
	}
	return slices.ContainsFunc(s.config.Hosts, func(h string) bool { return strings.EqualFold(h, name) })
}

// shown returns what the token in a request's Authorization allows: a bearer
// token, or a password whatever the user's name (so that a browser can ask
// for it); or in the address of a WebSocket, whose headers a page cannot set.
// given is false if there is none at all.
func (s *Server) shown(r *http.Request) (c credential, ok, given bool) {
	header, secret := r.Header.Get("Authorization"), ""
	if header == "" && s.config.Dialects[r.URL.Path] != nil {
		secret = r.URL.Query().Get("token")
	}
	if scheme, rest, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		secret = strings.TrimSpace(rest)
	} else if _, password, basic := r.BasicAuth(); basic {
		secret = password
	}
	c, ok = s.authenticate(secret)
	return c, ok, ok || header != "" || secret != ""
}

// unauthorized asks for a token.
func (s *Server) unauthorized(w http.ResponseWriter, r *http.Request, given bool) {
	s.metrics.refused.Of("token").Inc()
	if given {
		s.log.Warn("request with an unknown token", "remote", r.RemoteAddr)
	}
	w.Header().Add("WWW-Authenticate", `Basic realm="callboard`+realm(s.config.ID)+`: the token is the password", charset="UTF-8"`)
	w.Header().Add("WWW-Authenticate", `Bearer realm="callboard"`)
	refuseToken(w, r, given)
}

// realm returns a broker's id as it may stand in a quoted string.
func realm(id string) string {
	if id == "" || strings.ContainsFunc(id, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return ""
	}
	return " " + id
}

type grantKey struct{}

// grantOf returns what the token of a request that was allowed lets it see.
func grantOf(r *http.Request) clientapi.Grant {
	grant, _ := r.Context().Value(grantKey{}).(clientapi.Grant)
	return grant
}

// figures returns which metrics a request may see: of robots those that its token
// is for, and Player servers, which may have several, only with all of them.
func (s *Server) figures(r *http.Request) func(label, value string) bool {
	grant := grantOf(r)
	if grant.AllRobots() && grant.AllQueues() {
		return nil
	}
	return func(label, value string) bool {
		switch label {
		case "player":
			return grant.AllRobots()
		case "robot":
			return grant.Allows(value)
		case "queue":
			return grant.AllowsQueue(value)
		}
		return true
	}
}

// allowed lets requests with a token through.
func (s *Server) allowed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		shown, ok, given := s.shown(r)
		if !ok {
			s.unauthorized(w, r, given)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), grantKey{}, shown.grant)))
	})
}

func (s *Server) readyz(w http.ResponseWriter, _ *http.Request) {
	if s.config.Ready != nil {
		if err := s.config.Ready(); err != nil {
			text(w, http.StatusServiceUnavailable, "not ready: "+err.Error()+"\n")
			return
		}
	}
	text(w, http.StatusOK, "ready\n")
}

func (s *Server) list(what string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		result, err := s.config.Broker.List(r.Context(), what, grantOf(r))
		if err != nil {
			p := protocol.ProblemOf(err)
			refuse(w, http.StatusServiceUnavailable, p.Code, p.Message)
			return
		}
		items, unlisted := clientapi.SplitList(result)
		if len(unlisted) > 0 {
			w.Header().Set(unlistedHeader, strings.Join(unlisted, ", "))
			w.Header().Add("Access-Control-Expose-Headers", unlistedHeader)
		}
		answerJSON(w, http.StatusOK, append(protocol.AppendJSON(nil, items), '\n'))
	})
}

// planFetcher is a broker that can ask other brokers for a floor plan.
type planFetcher interface {
	RemotePlan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool)
}

func (s *Server) world(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if s.config.World != nil {
		if plan, ok := s.config.World(r.Context(), name, grantOf(r)); ok {
			answerCacheable(w, r, "application/json", plan)
			return
		}
	}
	if broker, ok := s.config.Broker.(planFetcher); ok {
		if plan, ok := broker.RemotePlan(r.Context(), name, grantOf(r)); ok {
			answerCacheable(w, r, "application/json", plan)
			return
		}
	}
	refuse(w, http.StatusNotFound, protocol.NotFound, "no floor plan of this world")
}
