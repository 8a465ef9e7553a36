package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// lateContext is cancelled, but loses every race against a failed connection.
type lateContext struct{ context.Context }

func (lateContext) Err() error { return context.Canceled }

func TestDialPrefersCancellation(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		t.Error("Dial connected with a cancelled context")
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	if _, err := Dial(lateContext{t.Context()}, Config{Brokers: []string{server.Listener.Addr().String()}}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the cancellation", err)
	}
}

func TestLaserBearings(t *testing.T) {
	n := Notification{}
	n.Interface, n.Reading = "laser", json.RawMessage(`{"angle_min":-1,"ranges":[1,2,3],"bearings":[-1,0.25,1]}`)
	if scan, ok := n.Laser(); !ok || !slices.Equal(scan.Bearings, Floats{-1, 0.25, 1}) {
		t.Errorf("got %+v, %v", scan, ok)
	}
}
