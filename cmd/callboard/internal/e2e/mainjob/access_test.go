//go:build unix

package mainjob

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// tlsPair makes the configurations of the pair "b". Its hosts are in no certificate, so only the ID counts.
type tlsPair struct {
	*commandtest.ReloadRig
	listen, inner [2]string
}

func newTLSPair(t *testing.T) *tlsPair {
	r := commandtest.NewReloadRig(t)
	return &tlsPair{ReloadRig: r, listen: [2]string{r.Address(), r.Address()}, inner: [2]string{r.Address(), r.Address()}}
}

func (p *tlsPair) standbyTable(side int) string {
	const table = "[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.1\n"
	text := fmt.Sprintf(table, 'A'+side, p.inner[side], p.inner[1-side], p.listen[1-side])
	return strings.ReplaceAll(text, "127.0.0.1", "localhost")
}

func tlsTable(certificate string) string {
	return fmt.Sprintf("[tls]\ncert = \"%s.crt\"\nkey = \"%[1]s.key\"\nclient_ca = \"ca\"\n", certificate)
}

func TestPairAndWitnessUseTLS(t *testing.T) {
	rig.SimulatedAndReal(t, func(t *testing.T) {
		p := newTLSPair(t)
		expiry := time.Now().Add(time.Hour)
		witnessCertificate := p.Certificate("w", expiry)
		p.WriteFile("ca", witnessCertificate+p.Certificate("b", expiry))
		links := p.Address()
		p.Serve("w", p.Address(), fmt.Sprintf("links = %q\n", links)+tlsTable("w")+commandtest.NeighbourTable("b", p.Address()))
		configuration := func(side int) string {
			return p.standbyTable(side) + "witness = \"w\"\n" + tlsTable("b") + commandtest.NeighbourTable("w", links) + "[[queue]]\nname = \"q\"\n"
		}
		var sides [2]*commandtest.Reloadable
		for i := range sides {
			sides[i] = p.Serve("b", p.listen[i], configuration(i))
		}
		for _, side := range sides {
			side.Shows("/api/standby", `"in_step":true.*"witness_answers":true`, true)
		}
		active := 0
		if !strings.HasPrefix(sides[0].Get("/readyz"), "200") {
			active = 1
		}
		requester := sides[active].Client("")
		requester.Request("before", "q", "accepted")
		requester.Send(`{"op":"request","id":"large","queue":"q","body":%q,"ttl":300}`, strings.Repeat("x", 100<<10)) // several TLS records
		requester.Await(1, `"id":"large".*accepted`)

		p.Must(sides[active].Process.Signal(os.Kill))
		successor := sides[1-active]
		successor.Shows("/readyz", "^200", true)
		worker := successor.Client("")
		worker.Send(`{"op":"serve","id":"w","queue":"q"}`)
		worker.Finish("before")

		p.listen[active] = p.Address() // and so an empty data directory, which needs a snapshot
		returned := p.Serve("b", p.listen[active], configuration(active))
		returned.Shows("/api/standby", `"in_step":true`, true)
		p.WriteFile("ca", witnessCertificate)
		successor.Reload(configuration(1 - active))
		successor.Await(1, "no longer trusted")
		returned.Shows("/api/standby", `"in_step":false`, true)
	})
}

func TestPairRefusesStrangers(t *testing.T) {
	for _, c := range []struct{ name, tables, reason string }{
		{"without TLS", "", "only one side authenticates"},
		{"unknown authority", tlsTable("stranger"), "unknown authority"},
		{"certificate of a neighbour", tlsTable("neighbour"), "expected one that names broker"},
	} {
		for own, name := range []string{"A", "B"} {
			t.Run(c.name+" at "+name, func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					p := newTLSPair(t)
					expiry := time.Now().Add(time.Hour)
					p.Certificate("b", expiry)
					for _, suffix := range []string{".crt", ".key"} { // the stranger's certificate has the right name
						p.Must(os.Rename(filepath.Join(p.Dir, "b"+suffix), filepath.Join(p.Dir, "stranger"+suffix)))
					}
					p.WriteFile("ca", p.Certificate("b", expiry)+p.Certificate("neighbour", expiry))
					side := p.Serve("b", p.listen[own], p.standbyTable(own)+"take_over_after = 2\n"+tlsTable("b"))
					stranger := p.Serve("b", p.listen[1-own], p.standbyTable(1-own)+c.tables)
					side.Await(1, c.reason)
					time.Sleep(5 * time.Second)
					for _, b := range []*commandtest.Reloadable{side, stranger} {
						if got := b.Get("/api/standby"); !strings.Contains(got, `"active":false`) || !strings.Contains(got, `"heard":false`) {
							t.Errorf("got %s; want a side that hears no other, and waits", got)
						}
					}
				})
			})
		}
	}
}

func TestProxyNeedsTokensOrInsecure(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("b", r.Address(), "")
		for _, name := range []string{"X-Forwarded-For", "X-Forwarded-Proto", "Forwarded", "X-Real-IP", "Via"} {
			for _, path := range []string{"/ws", "/rosbridge", "/api/robots", "/metrics", "/"} {
				b.Dial(path, http.Header{name: {"192.0.2.1"}}).Await(1, "refused 403")
			}
		}
		b.Dial("/ws", http.Header{"Host": {"localhost"}, "X-Forwarded-For": {"127.0.0.1"}}).Await(1, "refused 403")

		attach := func(path string) *commandtest.ReloadClient {
			c := b.Dial(path, http.Header{"X-Forwarded-For": {"192.0.2.1"}})
			c.Send(`{"op":"hello"}`)
			c.Await(1, "welcome")
			return c
		}
		b.Reload("insecure = true\n")
		proxied := attach("/ws")
		b.Reload("")
		proxied.Await(1, "4403")
		b.Reload(r.Token("user"))
		attach("/ws?token=user")
	})
}
