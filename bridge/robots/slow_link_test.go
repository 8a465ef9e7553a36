package robots_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/subscribe"
)

// distantConn delivers what the server sends after a constant delay.
type distantConn struct {
	net.Conn // the near end
	far      net.Conn
}

func (c distantConn) Write(p []byte) (int, error) { return c.far.Write(p) }

func (c distantConn) Close() error {
	c.far.Close()
	return c.Conn.Close()
}

func delayed(far net.Conn, delay time.Duration, running *sync.WaitGroup) net.Conn {
	type packet struct {
		data []byte
		due  time.Time
	}
	near, inlet := net.Pipe()
	inFlight := make(chan packet, 10000)
	running.Go(func() {
		defer close(inFlight)
		buffer := make([]byte, 4096)
		for {
			n, err := far.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- packet{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	})
	running.Go(func() {
		for p := range inFlight {
			<-time.After(time.Until(p.due))
			_, _ = inlet.Write(p.data) // it fails once the broker has closed its end
		}
	})
	return distantConn{near, far}
}

// Stamps cannot show a delay that is older than the connection.
func TestLinkThatIsSlowFromItsStart(t *testing.T) {
	for name, test := range map[string]struct {
		delay   time.Duration
		timeout float64
		clear   bool
	}{
		"distant":               {delay: 600 * time.Millisecond, clear: true},
		"congested":             {delay: 1500 * time.Millisecond},
		"with a longer timeout": {delay: 1500 * time.Millisecond, timeout: 2, clear: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pipe := serve(t, &stage{base: base{has: oneBase}})
				var running sync.WaitGroup
				t.Cleanup(running.Wait)
				dial := func(ctx context.Context, address string) (net.Conn, error) {
					conn, err := pipe.Dial(ctx, address)
					if err != nil {
						return nil, err
					}
					return delayed(conn, test.delay, &running), nil
				}
				rule := stallLimit
				rule.Timeout = test.timeout
				r := newRuled(t, robots.Server{Address: "base", Dial: dial, Robot: "r0"}, rule)
				running.Go(func() { _ = r.Run(t.Context()) })
				<-time.After(30 * time.Second)
				state := r.List()[0].Rules[0]
				wasClear := len(*state.History) > 1
				if wasClear != test.clear || (state.State == robots.RuleClear) != test.clear {
					t.Fatalf("got %+v after %v", state, *state.History)
				}
				if !test.clear && !strings.Contains(state.Cause, "raise the rule's timeout") {
					t.Errorf("the cause %q names no remedy", state.Cause)
				}
			})
		})
	}
}

var stallLimit = config.Rule{Name: "stall", When: "position.stall", Limit: &config.Limit{Forward: new(0.0)}}

func newRuled(t *testing.T, from robots.Server, rule config.Rule) *robots.Robots {
	return newRobots(t, robots.Config{Sink: noSink{}, Servers: []robots.Server{from}, Rules: []config.Rule{rule}})
}

// newRobots adds the matchers to a configuration.
func newRobots(t *testing.T, c robots.Config) *robots.Robots {
	t.Helper()
	var err error
	if c.Matcher, err = subscribe.New(subscribe.Config{}); err != nil {
		t.Fatal(err)
	}
	if c.RuleMatcher, err = subscribe.New(subscribe.Config{}); err != nil {
		t.Fatal(err)
	}
	r, err := robots.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
