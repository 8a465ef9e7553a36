package push

import (
	"net/http"
	"strings"
	"testing"
	"testing/fstest"
)

func TestRefusedTokenIsExplained(t *testing.T) {
	const browser = "text/html,application/xhtml+xml,*/*;q=0.8"
	s := start(t, Config{Tokens: labTokens, Page: fstest.MapFS{"index.html": {Data: []byte("page")}}})
	for _, c := range []struct{ accept, password, want string }{
		{browser, "guessed", "The token is wrong."},
		{browser, "", "The token is missing or wrong."},
		{"*/*", "guessed", `{"code":"unauthorized","message":"the token is unknown;`},
		{"*/*", "", `{"code":"unauthorized","message":"a token is needed;`},
	} {
		status, body, header := s.get(t, "/", func(r *http.Request) {
			r.Header.Set("Accept", c.accept)
			if c.password != "" {
				r.SetBasicAuth("me", c.password)
			}
		})
		if status != http.StatusUnauthorized || !strings.HasPrefix(body, c.want) || header.Get("WWW-Authenticate") == "" {
			t.Errorf("%+v: %d %q %v", c, status, body, header)
		}
	}
}
