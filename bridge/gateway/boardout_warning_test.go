package gateway

import (
	"log/slog"
	"strings"
	"testing"

	"callboard/player/server"
	"callboard/subscribe/protocol"
)

func TestWarningOfAProgramsConditionIsLogged(t *testing.T) {
	var log strings.Builder
	b := newSubscriber(nil, nil, nil, server.Client{}, slog.New(slog.NewTextHandler(&log, nil)))
	b.asked["k1"] = &watched{}
	b.asked["k1"].key = "position.yaw > 90"
	outbox{b}.Send(&protocol.Subscribed{ID: "k1", Warning: "90 looks like degrees"})
	if !strings.Contains(log.String(), `condition="position.yaw > 90" warning="90 looks like degrees"`) {
		t.Errorf("the log is %q", log.String())
	}
}
