package push

import (
	"net/http"
	"strings"
)

// isProxyHeader reports whether a canonical header name is one that proxies add.
func isProxyHeader(name string) bool {
	switch name {
	case "Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "True-Client-Ip", "Cf-Connecting-Ip":
		return true
	}
	return strings.HasPrefix(name, "X-Forwarded")
}

// isProxied reports whether a request has come through a proxy. The values are ignored:
// a proxy that names a loopback client may itself be behind another.
func isProxied(r *http.Request) bool {
	for name := range r.Header {
		if isProxyHeader(name) {
			return true
		}
	}
	return false
}

const proxyRefusal = "the request came through a proxy, and without tokens everyone would have full access; expected a [[token]] in the broker's configuration, or insecure = true"
