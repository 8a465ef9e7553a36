package poses

import (
	"cmp"
	"encoding/json"
	"hash/fnv"
	"slices"

	"callboard/internal/wake"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// Arguments is the wire form of the arguments of a broker's fleet functions; "" for none.
type Arguments string

// request is what Arguments encode.
type request struct {
	Round int                  `json:"round"` // counts the times that the stages have forgotten their values
	List  []condition.Argument `json:"list"`
}

func encodeArguments(round int, list []condition.Argument) Arguments {
	if len(list) == 0 {
		return ""
	}
	sorted := slices.SortedFunc(slices.Values(list), func(a, b condition.Argument) int {
		return cmp.Or(cmp.Compare(a.Text, b.Text), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Freshness, b.Freshness))
	})
	text, _ := json.Marshal(request{round, sorted}) // it always encodes
	return Arguments(text)
}

// List decodes the arguments.
func (a Arguments) List() ([]condition.Argument, error) {
	r, err := a.decode()
	return r.List, err
}

func (a Arguments) decode() (r request, err error) {
	if a != "" {
		err = json.Unmarshal([]byte(a), &r)
	}
	return r, err
}

// Continues reports whether the stages have kept their values since a hub had earlier arguments.
func (a Arguments) Continues(earlier Arguments) bool {
	now, _ := a.decode() // the hub has encoded both
	before, _ := earlier.decode()
	return a != "" && earlier != "" && now.Round == before.Round
}

// ID identifies the arguments in a Batch. It is 0 only if there are none.
func (a Arguments) ID() uint64 {
	if a == "" {
		return 0
	}
	h := fnv.New64a()
	h.Write([]byte(a))
	return h.Sum64() | 1
}

// SetArguments takes the arguments that this broker's stages need. Call it before the sessions report them.
func (h *Hub) SetArguments(list []condition.Argument) {
	h.mu.Lock()
	defer h.mu.Unlock()
	hadNone := h.arguments == ""
	if hadNone {
		h.round++
	}
	arguments := encodeArguments(h.round, list)
	h.arguments = arguments
	h.ruleArguments = ruleArgumentsOf(list)
	for _, w := range h.worlds {
		switch {
		case w.stage == nil:
		case arguments == "":
			w.stage.stage.ForgetValues()
			w.stage.arguments = ""
		case hadNone:
			w.stage.restoreValues(w)
			w.stage.seedMembers()
		}
	}
	wake.Signal(h.changed)
}

// restoreValues gives the stage the values that the local robots reported only for other brokers.
func (s *Stage) restoreValues(w *world) {
	for _, r := range s.backlog(w, Present) {
		if r.Values != nil {
			s.report(local, proximity.Report{Robot: r.Robot, Kind: proximity.Valued, Time: r.Time, Values: r.Values, Foreign: r.Foreign}, s.hub.now())
		}
	}
}

// Arguments returns the arguments that the stages need from other brokers.
func (h *Hub) Arguments() Arguments {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.arguments
}

// AnyBroker is unheard while the brokers of the network are not known.
const AnyBroker = "network"

// SetUnheard names a broker that has yet to answer a request for arguments, or with "" says that all have.
func (s *Stage) SetUnheard(arguments Arguments, broker string) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	if arguments != s.hub.arguments {
		return
	}
	s.arguments = arguments
	s.unheard = broker
}

// markUnheard keeps a new frame's aggregates from leaving out the robots of a broker that has not
// answered. Once all have, the robots are known, and those without a new argument's value are blind.
func (s *Stage) markUnheard() {
	if s.frame == nil || s.frame.Fleet == nil {
		return
	}
	s.frame.Fleet.Unheard = s.unheard
	if s.arguments == "" {
		s.frame.Fleet.Unheard = AnyBroker
	}
}
