package push

import (
	"net"
	"net/http"
	"net/netip"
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

// isProxied reports whether a request has come through a proxy. The values of its headers
// are ignored: a proxy that names a loopback client may itself be behind another.
func isProxied(r *http.Request) bool {
	for name := range r.Header {
		if isProxyHeader(name) {
			return true
		}
	}
	return arrivedOnLoopback(r) && isRemoteAddress(hostName(r.Host))
}

func arrivedOnLoopback(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return local != nil && isLoopbackAddr(local)
}

// isRemoteAddress reports whether name is an IP address that does not lead to loopback, as 0.0.0.0 and :: do.
func isRemoteAddress(name string) bool {
	address, err := netip.ParseAddr(name)
	return err == nil && !address.IsLoopback() && !address.Unmap().IsUnspecified()
}

// hostName returns the Host of a request in lower case, without port and brackets.
func hostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(strings.Trim(host, "[]"))
}

const proxyRefusal = "the request came through a proxy, and without tokens everyone would have full access; expected a [[token]] in the broker's configuration, or insecure = true"
