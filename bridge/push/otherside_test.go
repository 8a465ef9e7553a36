package push

import (
	"net/http"
	"testing"
)

func TestOtherSideSharesTheAPI(t *testing.T) {
	const other = "http://b.example:8800"
	s := start(t, Config{Tokens: labTokens, OtherSide: other})
	for origin, shared := range map[string]string{other: other, "http://b.example": "", "https://b.example:8800": "", "null": ""} {
		status, _, header := s.get(t, "/api/robots", func(r *http.Request) { r.Header.Set("Origin", origin) })
		if got := header.Get("Access-Control-Allow-Origin"); got != shared || status != http.StatusUnauthorized {
			t.Errorf("%s without a token: status %d, shared with %q; want 401 and %q", origin, status, got, shared)
		}
	}
}

func TestConnectSources(t *testing.T) {
	for other, want := range map[string]string{
		"":                       "'self' ws: wss:",
		"https://b.example:8800": "'self' ws: wss: https://b.example:8800",
		"http://[fd00::2]:8800":  "'self' ws: wss: http://*:8800",
	} {
		if got := connectSources(other); got != want {
			t.Errorf("%q: got %q, want %q", other, got, want)
		}
	}
}
