package push

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
)

// untilParked waits until so many sessions are parked.
func (s *started) untilParked(t *testing.T, want int) {
	t.Helper()
	for began := time.Now(); ; runtime.Gosched() {
		s.parking.mu.Lock()
		got := len(s.parking.parked)
		s.parking.mu.Unlock()
		if got == want {
			return
		}
		if time.Since(began) > patience {
			t.Fatalf("%d sessions are parked, expected %d", got, want)
		}
	}
}

// TestParking: the session that makes a crowd is parked after each message and each
// ping, misses nothing, and ends with the server.
func TestParking(t *testing.T) {
	s := start(t, Config{parkAbove: 1, PingInterval: time.Hour})
	answered := func(c *client) {
		t.Helper()
		c.send(`{"op":"dance"}`)
		if got := c.next(); !strings.Contains(got, "dance") {
			t.Fatalf("the answer is %s", got)
		}
	}
	first := s.greeted(t)
	answered(first)
	s.untilParked(t, 0)

	c := s.greeted(t)
	answered(first)
	for range 100 {
		s.untilParked(t, 2)
		answered(c)
	}
	pongs, ended := make(chan string), make(chan error, 1)
	c.SetPongHandler(func(payload string) error { pongs <- payload; return nil })
	go func() { _, _, err := c.ReadMessage(); ended <- err }()
	for range 100 {
		c.WriteControl(websocket.PingMessage, []byte("there?"), time.Time{})
		select {
		case <-pongs:
		case err := <-ended:
			t.Fatal(err)
		}
		s.untilParked(t, 2)
	}
	if err := s.stop(); err != nil { // the first client does not answer the close frame
		t.Fatal(err)
	}
	if err := <-ended; !websocket.IsCloseError(err, websocket.CloseGoingAway) {
		t.Errorf("closed with %v", err)
	}
}
