package side

// Standing is how a side of a pair stands, at /api/standby.
type Standing struct {
	Side    string `json:"side"`
	Active  bool   `json:"active"`
	Term    uint64 `json:"term"`
	Stands  string `json:"stands"`           // both, alone, in or out
	InStep  bool   `json:"in_step"`          // with the other side, which is heard of
	Other   string `json:"other"`            // where clients find the other side
	Heard   bool   `json:"heard"`            // the other side is
	Index   uint64 `json:"index"`            // of the last batch that is stored
	Waiting uint64 `json:"waiting"`          // batches whose outputs wait for the standby
	Behind  int    `json:"robots_unaligned"` // of a standby: robots whose triggers and history a takeover would reset now
	Given   bool   `json:"given"`            // its voice: it may not go on before the other side is heard
	Claims  bool   `json:"claims"`           // it asks for the voices that it needs to go on
	Witness string `json:"witness,omitempty"`
	Answers bool   `json:"witness_answers,omitempty"`

	// LimitsDiffer reports that this standby's rules set other limits than the active side's.
	LimitsDiffer bool `json:"limits_differ,omitempty"`

	// AddressError says why standby.address or standby.on_active failed, or would fail after a takeover.
	AddressError string `json:"address_error,omitempty"`
}

func (s *side) standing() any {
	now, _ := s.pair.Status()
	return &Standing{
		Side: now.Side.String(), Active: now.Active, Term: uint64(now.Term), Stands: now.Stands.String(),
		InStep: inStep(now) && s.cold.Load() == 0, Other: s.OtherURL(), Heard: now.Other, Index: now.Last.Index, Waiting: now.Waiting,
		Behind: int(s.behind.Load()), Given: now.Given, Claims: now.Claims,
		Witness: s.env.Config.Standby.Witness, Answers: now.Witness, AddressError: s.addressProblem(),
		LimitsDiffer: s.limitsDiffer(),
	}
}
