package cmdclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/brokerapi"
	"callboard/subscribe/protocol"
)

// ErrNoRoute is the answer of a broker that does not have a route.
var ErrNoRoute = errors.New("the broker has no such route")

// isOldBroker reports whether a response is from a broker with a lower protocol number. Those up to
// release 0.9 send none, but neither does a proxy, whose own answers are server errors or not JSON.
func isOldBroker(answer *http.Response) bool {
	version, _ := strconv.Atoi(answer.Header.Get(protocol.VersionHeader)) // 0 without the header
	isJSON := strings.HasPrefix(answer.Header.Get("Content-Type"), "application/json")
	return version < protocol.Version && isJSON && answer.StatusCode < http.StatusInternalServerError
}

// CallAPI makes a request to /api/PATH of a broker. A refusal is a *callboard.Error.
func CallAPI(ctx context.Context, config callboard.Config, broker, method, path string, body io.Reader) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, AnswerTime)
	defer cancel()
	answer, err := brokerapi.Do(ctx, config, broker, method, path, body)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, fmt.Errorf("broker %s: %w", broker, failed.Err)
	}
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	if err != nil {
		return nil, fmt.Errorf("broker %s: %w", broker, err)
	}
	if isOldBroker(answer) {
		return nil, fmt.Errorf("broker %s: %w", broker, callboard.ErrOldBroker)
	}
	if answer.StatusCode == http.StatusOK {
		return text, nil
	}
	if answer.StatusCode == http.StatusNotFound || answer.StatusCode == http.StatusMethodNotAllowed {
		return nil, ErrNoRoute
	}
	var refused protocol.ErrorInfo
	if json.Unmarshal(text, &refused) != nil || refused.Message == "" {
		return nil, fmt.Errorf("broker %s: %s", broker, answer.Status)
	}
	return nil, &callboard.Error{Code: refused.Code, Message: refused.Message, Position: refused.Position}
}
