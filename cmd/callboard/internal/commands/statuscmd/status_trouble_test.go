package statuscmd

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	callboard "callboard/clients/go"
)

func TestAFullDiskIsAProblem(t *testing.T) {
	var n network
	if err := json.Unmarshal([]byte(`[{"id": "b1", "source": "s1", "disk_error": "no space left on device"}]`), &n.brokers); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(problemTable(n).Rows); got != "[[1 b1 the broker cannot write to its data directory]]" {
		t.Errorf("the problems are %s", got)
	}
	if got := fmt.Sprint(warningTable(n.brokers, nil).Rows); !strings.Contains(got, "data directory: no space left on device") {
		t.Errorf("the warnings are %s", got)
	}
}

func TestABlockedBrokerIsExplainedOverHTTP(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/brokers", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `[{"id": "b1", "here": true, "error": "it is too far behind to answer", "behind": {"seconds": 7, "worst": 7}}]`)
	})
	broker := httptest.NewServer(mux)
	defer broker.Close()
	var out strings.Builder
	reportBacklog(t.Context(), &out, callboard.Config{}, "ws://"+broker.Listener.Addr().String()+"/ws")
	if !strings.Contains(out.String(), "waiting for b1: the broker is at least 7 s behind") {
		t.Errorf("status says %q", out.String())
	}
}
