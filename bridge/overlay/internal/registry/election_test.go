package registry

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
)

// elector is one broker's part of the registry, with a stub for the rest of the broker and the network.
type elector struct {
	Edge
	Source
	Network
	central   *Central
	reachable []api.BrokerID

	whole, short, refused []api.BrokerID // the recipients of each kind of message
}

func newElector(id api.BrokerID) *elector {
	now := api.Instant(1e9)
	networked := true
	config := &api.Config{ID: id, Registry: id, ElectsRegistry: true, Heartbeat: api.Second, Inbox: api.Limits{Keep: 600 * api.Second}}
	e := &elector{}
	e.central = NewCentral(env.New(config, nil, &now, &networked, nil, nil), e, e, e)
	return e
}

func (e *elector) LookUpAll()                            {}
func (e *elector) HastenRegister()                       { e.central.Register() }
func (e *elector) Registration(whole bool) *api.Register { return &api.Register{Whole: whole} }
func (e *elector) Reaches(id api.BrokerID) bool          { return slices.Contains(e.reachable, id) }

func (e *elector) LinkStates() (all []api.LinkState) {
	for _, id := range e.reachable {
		all = append(all, api.LinkState{Broker: id, Elects: true})
	}
	return all
}

func (e *elector) Route(to api.BrokerID, body api.RegistryMessage) {
	switch m := body.(type) {
	case *api.Refusals:
		e.refused = append(e.refused, to)
	case *api.Register:
		if m.Whole {
			e.whole = append(e.whole, to)
		} else {
			e.short = append(e.short, to)
		}
	}
}

func (e *elector) reach(ids ...api.BrokerID) {
	e.reachable = ids
	e.central.Rerouted()
}

// hearOf delivers a broker's registration of the robot r.
func (e *elector) hearOf(id api.BrokerID) {
	e.central.Take(id, &api.Register{Whole: true, Robots: []api.Advertisement{{Robot: "r"}}})
}

// wantSent checks a list of recipients, and empties it.
func wantSent(t *testing.T, what string, got *[]api.BrokerID, want ...api.BrokerID) {
	t.Helper()
	if !slices.Equal(*got, want) {
		t.Errorf("%s went to %q; want %q", what, *got, want)
	}
	*got = nil
}

func TestRegistrationsGoToHolderAndTwoSpares(t *testing.T) {
	e := newElector("f")
	e.reach("a", "b", "c", "d", "f")
	wantSent(t, "the first list", &e.whole, "a", "b", "c")
	e.central.Pass()
	wantSent(t, "a renewal", &e.short, "a", "b", "c")
	e.reach("a", "b", "c", "d", "e", "f")
	wantSent(t, "after a broker has joined, the list", &e.whole)
	e.reach("a", "c", "d", "e", "f")
	wantSent(t, "after a spare has failed, the list", &e.whole, "d")
	e.reach("c", "d", "e", "f")
	wantSent(t, "after the holder has failed, the list", &e.whole, "c", "e")
}

func TestOnlyTheHolderRefuses(t *testing.T) {
	e := newElector("b")
	e.reach("a", "b", "c", "d")
	e.hearOf("c")
	e.hearOf("d")
	wantSent(t, "a spare's refusals", &e.refused)
	e.reach("b", "c", "d")
	e.hearOf("d")
	wantSent(t, "the new holder's refusals", &e.refused, "d")
}

func TestFormerSpareForgetsRobots(t *testing.T) {
	e := newElector("d")
	e.reach("b", "c", "d")
	e.hearOf("c")
	e.central.Pass()
	if _, _, found := e.central.Advertised("r"); !found {
		t.Error("a spare does not know the robot")
	}
	e.reach("a", "b", "c", "d")
	e.central.Pass()
	if _, _, found := e.central.Advertised("r"); found {
		t.Error("a former spare keeps a robot that it gets no news of")
	}
}
