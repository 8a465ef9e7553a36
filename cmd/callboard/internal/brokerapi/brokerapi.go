// Package brokerapi sends requests to the HTTP API of a broker, given its WebSocket address.
package brokerapi

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	callboard "callboard/clients/go"
)

// Do requests api/ROUTE beside the broker's WebSocket, so it keeps a proxy's path prefix.
// The route must be escaped. The caller closes the response's body.
//
// Like a WebSocket handshake, Do follows no redirect: that would pass the token to another
// application on the same host.
func Do(ctx context.Context, config callboard.Config, broker, method, route string, body io.Reader) (*http.Response, error) {
	address, err := routeURL(broker, route)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, method, address, body)
	if err != nil {
		return nil, err
	}
	if config.Token != "" {
		request.Header.Set("Authorization", "Bearer "+config.Token)
	}
	client := http.Client{
		Transport:     &http.Transport{DialContext: config.Dial, TLSClientConfig: config.TLS, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client.Do(request)
}

// routeURL treats /robots/ws, /robots/ and /robots alike: all have their API at /robots/api.
func routeURL(broker, route string) (string, error) {
	address, err := callboard.BrokerURL(broker)
	if err != nil {
		return "", err
	}
	socket, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	site := url.URL{Scheme: strings.Replace(socket.Scheme, "ws", "http", 1), User: socket.User, Host: socket.Host}
	prefix := strings.TrimSuffix(socket.EscapedPath(), "/ws")
	return site.String() + strings.TrimSuffix(prefix, "/") + "/api/" + route, nil
}
