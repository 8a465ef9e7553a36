package cmdclient

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

func TestCallAPIRefusesAnOldBroker(t *testing.T) {
	for name, test := range map[string]struct {
		version, contentType string
		status               int
		want                 error
	}{
		"release 0.9":     {"", "application/json", http.StatusOK, callboard.ErrOldBroker},
		"its refusal":     {"", "application/json", http.StatusNotFound, callboard.ErrOldBroker},
		"this release":    {strconv.Itoa(protocol.Version), "application/json", http.StatusOK, nil},
		"a later release": {strconv.Itoa(protocol.Version + 1), "application/json", http.StatusOK, nil},
		"a proxy's page":  {"", "text/html", http.StatusNotFound, ErrNoRoute},
	} {
		broker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(protocol.VersionHeader, test.version)
			w.Header().Set("Content-Type", test.contentType)
			w.WriteHeader(test.status)
			io.WriteString(w, "{}")
		}))
		_, err := CallAPI(t.Context(), callboard.Config{}, broker.URL, http.MethodGet, "standby", nil)
		broker.Close()
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func TestCallAPIShowsTheStatusOfAProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadGateway)
		io.WriteString(w, "{}")
	}))
	defer proxy.Close()
	_, err := CallAPI(t.Context(), callboard.Config{}, proxy.URL, http.MethodGet, "standby", nil)
	if err == nil || !strings.Contains(err.Error(), "502") {
		t.Errorf("got %v, want the status 502", err)
	}
}
