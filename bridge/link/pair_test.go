package link

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// side starts a side of a pair in a term, and returns what its Served is told.
func side(t *testing.T, cfg Config, term uint64) (*broker, chan uint64) {
	served, all := make(chan uint64, 100), cfg.Neighbours
	cfg.Served, cfg.Neighbours = func(_ api.BrokerID, term uint64) { served <- term }, nil
	b := start(t, calm(cfg))
	b.Announce(term)
	b.set(t, all...)
	return b, served
}

// A neighbour finds the side that answers, and names the last term that it has heard.
func TestPairIsDialed(t *testing.T) {
	tcp := networks(t)[1]
	atA, atB := tcp.listen(t), tcp.listen(t) // B takes connections and says nothing
	a, _ := side(t, Config{Self: "p", Neighbours: []Neighbour{{ID: "b1"}}, Listener: atA}, 1)
	b1 := start(t, calm(Config{Self: "b1", Neighbours: []Neighbour{{ID: "p", Address: atB.Addr().String(), Others: []string{atA.Addr().String()}}}}))
	session := a.expect(t, "up").session
	a.Announce(3)
	a.Send(frameTo("b1", session, head(1)))
	b1.expect(t, "up")
	b1.expect(t, "frame")
	a.stop()
	b, served := side(t, Config{Self: "p", Neighbours: []Neighbour{{ID: "b1"}}, Listener: atB}, 4)
	b.expect(t, "up")
	if term := <-served; term != 3 {
		t.Errorf("the neighbour was served in term %d; expected 3", term)
	}
}

// Of two sides that dial, the one of the higher term keeps the link.
func TestPairDials(t *testing.T) {
	at := networks(t)[1].listen(t)
	w := start(t, calm(Config{Self: "w", Neighbours: []Neighbour{{ID: "p"}}, Listener: at}))
	cfg := Config{Self: "p", Neighbours: []Neighbour{{ID: "w", Address: at.Addr().String()}}}
	b, _ := side(t, cfg, 4)
	b.Send(frameTo("w", b.expect(t, "up").session, head(1)))
	w.expect(t, "up")
	w.expect(t, "frame")
	a, served := side(t, cfg, 3)
	a.awaitLog(t, "is in term 3; the one that is linked is in term 4")
	b.stop()
	a.expect(t, "up")
	if term := <-served; term != 4 {
		t.Errorf("the neighbour was served in term %d; expected 4", term)
	}
}
