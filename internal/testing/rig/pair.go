package rig

import (
	"cmp"
	"fmt"
	"net/http"

	"callboard/bridge/extensions/standby/side"
)

// PairConfig describes a pair of brokers.
type PairConfig struct {
	Text        string  // continues the table [standby] of both sides
	Heartbeat   float64 // s between the sides; default 0.1
	HasWitness  bool
	WitnessText string // further tables of the witness
}

// Pair is the two sides of the broker "p".
type Pair struct {
	Sides    [2]*Broker
	Gateways [2]string // address of each side's first gateway port
	Witness  *Broker   // the broker "a", or nil
	rig      *Rig
}

// Pair starts a pair, and does not wait until it is in sync.
func (r *Rig) Pair(c PairConfig) *Pair {
	r.Helper()
	const registry = "[registry]\nbroker = \"a\"\n"
	twoAddresses := func() [2]string { return [2]string{r.FreeAddress(), r.FreeAddress()} }
	outer := twoAddresses()
	inner := twoAddresses()
	links := twoAddresses()
	p := &Pair{rig: r, Gateways: twoAddresses()}
	heartbeat := cmp.Or(c.Heartbeat, 0.1)
	shared := c.Text
	if c.HasWitness {
		witnessLinks := r.FreeAddress()
		text := fmt.Sprintf("links = %q\n", witnessLinks) + registry
		text += neighbourTable("p", links[0]) + fmt.Sprintf("others = [%q]\n", links[1])
		p.Witness = r.Broker("a", text+c.WitnessText)
		shared = "witness = \"a\"\n" + shared + registry + neighbourTable("a", witnessLinks)
	}
	for i, side := range []string{"A", "B"} {
		text := fmt.Sprintf("heartbeat = %g\nlinks = %q\n[gateway]\nlisten = %q\n", 2*heartbeat, links[i], p.Gateways[i])
		text += fmt.Sprintf("[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = %g\n", side, inner[i], inner[1-i], outer[1-i], heartbeat)
		p.Sides[i] = r.Serve(r.configureAt(outer[i], "p", text+shared))
	}
	return p
}

// Standing returns a side's state, or the zero value if the side does not answer.
func (p *Pair) Standing(index int) side.Standing {
	var s side.Standing
	if p.rig.GetJSON(p.Sides[index].URL+"/api/standby", &s) != nil {
		return side.Standing{}
	}
	return s
}

// AwaitSync waits until the sides are in sync, and returns the index of the active one.
func (p *Pair) AwaitSync() (active int) {
	p.rig.Helper()
	var a, b side.Standing
	inSync := p.rig.Eventually(func() bool {
		a = p.Standing(0)
		b = p.Standing(1)
		witnessIsReady := p.Witness == nil || a.Answers && b.Answers
		return witnessIsReady && a.InStep && b.InStep && a.Active != b.Active && a.Term == b.Term
	})
	if !inSync {
		p.rig.Fatalf("the pair is not in sync: %+v, %+v", a, b)
	}
	if a.Active {
		return 0
	}
	return 1
}

// AwaitAligned waits until a standby could take over all robots without resetting their state.
func (p *Pair) AwaitAligned(standby int) {
	p.rig.Helper()
	p.rig.Until("the standby follows the robots", func() bool {
		s := p.Standing(standby)
		return s.InStep && !s.Active && s.Behind == 0
	})
}

// Lose takes the active side away, and returns a function that brings it back. The side is
// "killed", "ended", "switched" or "frozen". A frozen side gets SIGSTOP in real time. In
// simulated time, only its network stalls.
func (p *Pair) Lose(how string, active int) (mend func()) {
	p.rig.Helper()
	side := p.Sides[active]
	switch how {
	case "killed":
		side.Kill()
		return side.Start
	case "ended":
		side.Stop()
		return side.Start
	case "switched":
		p.switchOver(active)
		return func() {}
	case "frozen":
		if !p.rig.IsSimulated() {
			return side.suspend()
		}
		side.Cable.Stall()
		return side.Cable.Resume
	}
	panic("rig: a side cannot be " + how)
}

func (p *Pair) switchOver(active int) {
	p.rig.Helper()
	response, err := p.rig.HTTP().Post(p.Sides[active].URL+"/api/standby/switch", "", nil)
	p.rig.Must(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		p.rig.Fatalf("switch: %s", response.Status)
	}
}
