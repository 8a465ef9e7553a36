package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// errNoRoute is the answer of a broker that does not have a route.
var errNoRoute = errors.New("the broker has no such route")

// callAPI makes a request to /api/PATH of a broker. A refusal is a *callboard.Error.
func callAPI(ctx context.Context, config callboard.Config, broker, method, path string, body io.Reader) ([]byte, error) {
	address, err := callboard.BrokerURL(broker)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	u.Scheme = strings.Replace(u.Scheme, "ws", "http", 1)
	u.Path = "/api/" + path
	u.RawQuery = ""
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, err
	}
	if config.Token != "" {
		request.Header.Set("Authorization", "Bearer "+config.Token)
	}
	client := http.Client{Transport: &http.Transport{DialContext: config.Dial, TLSClientConfig: config.TLS, DisableKeepAlives: true}}
	answer, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("broker %s: %w", broker, errors.Unwrap(err))
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	if err != nil {
		return nil, fmt.Errorf("broker %s: %w", broker, err)
	}
	if answer.StatusCode == http.StatusOK {
		return text, nil
	}
	if answer.StatusCode == http.StatusNotFound || answer.StatusCode == http.StatusMethodNotAllowed {
		return nil, errNoRoute
	}
	var refused protocol.ErrorInfo
	if json.Unmarshal(text, &refused) != nil || refused.Message == "" {
		return nil, fmt.Errorf("broker %s: %s", broker, answer.Status)
	}
	return nil, &callboard.Error{Code: refused.Code, Message: refused.Message, Position: refused.Position}
}
