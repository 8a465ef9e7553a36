package push

import (
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// Access is an immutable set of tokens and allowed origins.
type Access struct {
	tokens        *tokens
	origins       []string
	allowsProxies bool
}

// NewAccess validates values for Config.Tokens, Config.Origins and Config.AllowsProxies.
func NewAccess(tokens []Token, origins []string, allowsProxies bool) (*Access, error) {
	for i, t := range tokens {
		if t.Secret == "" {
			return nil, fmt.Errorf("push: token %d (%s) has no secret", i, t.Grant.Token)
		}
	}
	return &Access{tokens: newTokens(tokens), origins: origins, allowsProxies: allowsProxies}, nil
}

// SetAccess replaces the tokens and origins. It closes the connections whose token, origin
// or proxy is no longer allowed, and those whose rights have changed. The latter may reconnect.
func (s *Server) SetAccess(a *Access) {
	s.access.Store(a)
	s.mu.Lock()
	open := slices.Collect(maps.Keys(s.sessions))
	s.mu.Unlock()
	for _, session := range open {
		session.checkAccess()
	}
	for _, check := range s.viewing.Range {
		check.(func())()
	}
}

// credential is a presented secret and the rights that it had at the time.
type credential struct {
	secret digest
	grant  clientapi.Grant
}

func (s *Server) authenticate(secret string) (c credential, ok bool) {
	c.secret = digestOf(secret)
	c.grant, ok = s.access.Load().tokens.grant(c.secret)
	return c, ok
}

// listedOrigin returns a request's origin if it is foreign and configured, or else "".
func (s *Server) listedOrigin(r *http.Request) string {
	origin := r.Header.Get("Origin")
	if _, host, _ := strings.Cut(origin, "://"); strings.EqualFold(host, r.Host) || !s.configured(origin) {
		return ""
	}
	return origin
}

// checkAccess closes the session unless the current Access gives it the same rights.
func (s *session) checkAccess() {
	if s.origin != "" && !s.server.configured(s.origin) {
		s.revoke(protocol.Forbidden, "the origin is no longer allowed")
	}
	if s.isProxied && !s.server.access.Load().allowsProxies {
		s.revoke(protocol.Forbidden, proxyRefusal)
	}
	c := s.credential.Load()
	if c == nil {
		return
	}
	switch grant, ok := s.server.access.Load().tokens.grant(c.secret); {
	case !ok:
		s.revoke(protocol.Unauthorized, "access was revoked; expected a valid token")
	case !reflect.DeepEqual(grant, c.grant):
		s.revoke(protocol.Unavailable, "the token's rights have changed; reconnect")
	}
}

// revoke closes the session, and refuses its requests while the close is in flight.
func (s *session) revoke(code protocol.Code, message string) {
	if s.revoked.CompareAndSwap(nil, &protocol.Problem{Code: code, Message: message}) {
		s.outbox.Close(code, message)
		s.lanes.cancel()
	}
}
