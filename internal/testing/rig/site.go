package rig

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
)

// Site is the brokers of one scenario, and what an operator does with them. Scenarios embed it beside their robots.
type Site struct {
	*Rig
	Brokers []*Broker
	Active  *Broker // takes the commands and questions; a test sets it after a takeover
	Paired  *Pair   // nil unless Brokers are the sides of a pair
}

// NewSite returns a site without brokers.
func NewSite(t testing.TB) *Site { return &Site{Rig: Of(t)} }

// SimulateSite runs a parallel subtest in simulated time.
func SimulateSite(t *testing.T, name string, test func(*Site)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		Simulate(t, func(t *testing.T) { test(NewSite(t)) })
	})
}

// Use makes running brokers the site's. The first is the active one.
func (s *Site) Use(brokers ...*Broker) {
	s.Brokers = brokers
	s.Active = brokers[0]
}

// StartPair starts a pair with this configuration, and waits until it is in sync.
func (s *Site) StartPair(text string) {
	s.Paired = s.Pair(PairConfig{Text: text})
	s.Brokers = s.Paired.Sides[:]
	s.Active = s.Brokers[s.Paired.AwaitSync()]
}

// Send sends a command that must succeed. As with callboard send, a velocity is detached.
func (s *Site) Send(robot, name string, args ...any) {
	s.Helper()
	brokers := []*Broker{s.Active}
	if s.Paired != nil {
		brokers = s.Brokers
	}
	client := s.Client(brokers...)
	defer client.Close()
	_, err := client.Command(s.Context(), callboard.Command{Robot: robot, Name: name, Args: args, Detach: true})
	s.Must(err)
}

// Why returns the active broker's explanation of a robot as JSON, or the error of the request.
func (s *Site) Why(robot string) string {
	question := fmt.Sprintf(`{"robot": %q}`, robot)
	response, err := s.HTTP().Post(s.Active.URL+"/api/why", "application/json", strings.NewReader(question))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	s.Must(err)
	return string(body)
}

// Repeat calls a function once in each period, until the test ends.
func (s *Site) Repeat(period time.Duration, do func(context.Context)) {
	s.Go(func(ctx context.Context) error {
		for ticks := time.Tick(period); ctx.Err() == nil; <-ticks {
			do(ctx)
		}
		return nil
	})
}
