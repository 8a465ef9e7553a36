package push

import (
	"net/http"
	"testing"
)

func TestHostOfAnotherAddressIsProxied(t *testing.T) {
	closed := start(t, Config{})
	open := start(t, Config{AllowsProxies: true})
	for host, want := range map[string]int{
		"192.0.2.1": 403, "192.0.2.1:443": 403, "[2001:db8::1]": 403, "[2001:db8::1]:443": 403, "[::ffff:192.0.2.1]": 403,
		"localhost": 200, "127.0.0.2:8800": 200, "[::1]:8800": 200, "[::ffff:127.0.0.1]": 200, "0.0.0.0:8800": 200, "[::]:8800": 200,
	} {
		setHost := func(r *http.Request) { r.Host = host }
		if status, _, _ := closed.get(t, "/metrics", setHost); status != want {
			t.Errorf("%s: status %d; expected %d", host, status, want)
		}
		if status, _, _ := open.get(t, "/metrics", setHost); status != 200 {
			t.Errorf("%s, with proxies allowed: status %d; expected 200", host, status)
		}
	}
}
