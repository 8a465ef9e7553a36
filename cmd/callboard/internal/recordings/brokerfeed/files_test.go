package brokerfeed

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
)

func TestBrokerWithoutUsableScenario(t *testing.T) {
	for want, handler := range map[string]http.HandlerFunc{
		"let its proxy forward": http.NotFound,
		"expected TOML":         func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") },
	} {
		broker := httptest.NewServer(handler)
		defer broker.Close()
		var log strings.Builder
		given := &recording.World{}
		config := callboard.Config{Brokers: []string{"ws://" + broker.Listener.Addr().String() + "/ws"}}
		got := withScenario(t.Context(), config, given, given, slog.New(slog.NewTextHandler(&log, nil)))
		if got != given || !strings.Contains(log.String(), want) {
			t.Errorf("got %v and log %q, want the given world and %q", got, log.String(), want)
		}
	}
}
