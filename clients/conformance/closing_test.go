//go:build linux

package conformance

import (
	"testing"
	"time"
)

// closeTimeout is how long a library waits for the answer to its close frame.
const closeTimeout = time.Second

func TestClosing(t *testing.T) {
	for _, l := range libraries {
		if l.name == "js" { // its close is synchronous, so it cannot wait for the broker
			continue
		}
		t.Run(l.name, func(t *testing.T) { testClosing(t, l) })
	}
}

// testClosing checks that a client reports its end only after the closing handshake. A program may exit
// on that report, and a broker that misses the close frame keeps the session of a random ID.
// This broker never answers, so a report before the timeout is too early. A slow machine cannot fail the test.
func testClosing(t *testing.T, l library) {
	reports := map[string]string{
		"events":       `end ""`,
		"waiting-call": `result 1 error {"code": "closed"}`,
	}
	for name, report := range reports {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newCppPlay(t, l)
			p.brokers["a"].ignoresClose = true
			p.playLines(`client {}
				a accept
				a < hello
				a > welcome
				event attached
				do 1 list {"what": "robots"}
				a < list`)
			began := time.Now()
			p.playLines("do 2 close\n%s", report)
			if waited := time.Since(began); waited < closeTimeout {
				t.Errorf("the client reported its end after %v; expected it to wait %v for the broker's close frame", waited, closeTimeout)
			}
			p.driver.kill()
			p.playLines("a gone 1000 goodbye")
		})
	}
}
