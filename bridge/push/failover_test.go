package push

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"callboard/bridge/clientapi"
)

func TestPeersReadTheAPI(t *testing.T) {
	const peer = "http://b1.example:8800"
	s := start(t, Config{
		Peers: func(context.Context) []string { return []string{"ws://b1.example:8800/ws"} },
		Words: func() any { return "words" },
		Why:   func(context.Context, []byte, clientapi.Grant) (any, error) { return "because", nil },
	})
	for _, tt := range []struct {
		method, path, origin string
		status               int
		sharedWith           string
	}{
		{"GET", "/api/words", peer, 200, peer},
		{"OPTIONS", "/api/why", peer, 204, peer},
		{"POST", "/api/why", peer, 200, peer},
		{"GET", "/api/words", "http://b1.example", 200, ""},
		{"OPTIONS", "/api/why", "http://b1.example", 403, ""},
		{"POST", "/api/why", "http://b1.example", 403, ""},
	} {
		status, _, header := s.get(t, tt.path, func(r *http.Request) {
			r.Method = tt.method
			r.Header.Set("Origin", tt.origin)
		})
		if got := header.Get("Access-Control-Allow-Origin"); status != tt.status || got != tt.sharedWith {
			t.Errorf("%+v: status %d, shared with %q", tt, status, got)
		}
	}
}

func TestOnlyANetworksPageMayCallOtherHosts(t *testing.T) {
	for mayHavePeers, want := range map[bool]string{false: "connect-src 'self' ws: wss:;", true: "connect-src 'self' ws: wss: http: https:;"} {
		s := start(t, Config{Page: fstest.MapFS{"index.html": {}}, MayHavePeers: func() bool { return mayHavePeers }})
		_, _, header := s.get(t, "/", func(*http.Request) {})
		if policy := header.Get("Content-Security-Policy"); !strings.Contains(policy, want) {
			t.Errorf("the policy %q lacks %q", policy, want)
		}
	}
}

func TestReturnPassword(t *testing.T) {
	const dashboard = "http://dashboard.example"
	tokens := []Token{{Secret: "s3cret"}}
	for _, tt := range []struct {
		name                     string
		tokens                   []Token
		password, bearer, origin string
		status                   int
		isReturned               bool
	}{
		{name: "signed in", tokens: tokens, password: "s3cret", status: 200, isReturned: true},
		{name: "a wrong password", tokens: tokens, password: "s3cret2", status: 401},
		{name: "a bearer token", tokens: tokens, bearer: "s3cret", status: 200},
		{name: "another origin", tokens: tokens, password: "s3cret", origin: dashboard, status: 200},
		{name: "a proxy's password", password: "s3cret", status: 200},
	} {
		s := start(t, Config{Tokens: tt.tokens, Origins: []string{dashboard}})
		status, body, _ := s.get(t, "/api/token", func(r *http.Request) {
			r.SetBasicAuth("me", tt.password)
			if tt.bearer != "" {
				r.Header.Set("Authorization", "Bearer "+tt.bearer)
			}
			if tt.origin != "" {
				r.Header.Set("Origin", tt.origin)
			}
		})
		if status != tt.status || strings.Contains(body, "s3cret") != tt.isReturned {
			t.Errorf("%s: status %d, body %s", tt.name, status, body)
		}
	}
}
