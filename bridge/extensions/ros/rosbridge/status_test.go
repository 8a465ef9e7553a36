package rosbridge

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/rosgraph"
	"callboard/subscribe/protocol"
)

func TestUnsentErrorsAreLogged(t *testing.T) {
	var log strings.Builder
	graph := rosgraph.New(rosgraph.Config{Broker: robots{}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	s := New(graph, 100).ForRequest(httptest.NewRequest("GET", "/", nil)).Attach(t.Context(), &nobody{grant: clientapi.Grant{Subscribe: true}}, "")
	defer s.End()
	var sent book
	for range maxLogged {
		s.Send(&sent, &protocol.Error{Message: "too slow"})
		s.Send(&sent, &protocol.Gap{Why: "too slow"})
	}
	if len(sent.all) != 0 || strings.Count(log.String(), "too slow") != maxLogged {
		t.Errorf("sent %q and logged:\n%s", sent.all, &log)
	}
}
