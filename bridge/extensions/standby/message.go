package standby

import (
	"callboard/bridge/overlay/api"
)

// Message is what the sides of a pair, and their witness, say to each other. The
// types of this file are all there are.
type Message interface{ message() }

// Beat says that a side lives, and how it stands. It goes over both lines every T,
// and at once when anything in it changes but Index and ID.
type Beat struct {
	Life   uint64 `wire:"1"` // of the sender's process
	Number uint64 `wire:"2"` // counts the beats of that life
	Echo   Echo   `wire:"3"` // the newest beat that it has heard on this line
	Status `wire:"4"`
}

// Echo names a beat of whom it is sent to.
type Echo struct {
	Life   uint64 `wire:"1"`
	Number uint64 `wire:"2"`
}

// Status is how a side stands.
type Status struct {
	Term   Term     `wire:"1"`
	Stands Stands   `wire:"2"`
	Active bool     `wire:"3"` // it has clients and links
	Lost   bool     `wire:"4"` // its store has lost its end
	Last   Position `wire:"5"` // of its store
	Floor  Term     `wire:"6"`
	Warm   bool     `wire:"7"` // its broker has all that its store has
	Outer  bool     `wire:"8"` // its outer line is well
}

// Ask wants a Beat at once.
type Ask struct {
	Life uint64 `wire:"1"`
}

// Batches are what the active has stored, for the standby: one after the other,
// the first behind the batch that Before names.
type Batches struct {
	Term    Term // of the active
	Before  Position
	Batches []Batch
}

// Acked says up to where the standby has what the active has stored.
type Acked struct {
	Term   Term     `wire:"1"`
	Last   Position `wire:"2"`
	Stands Stands   `wire:"3"`
}

// Snapshot takes the place of all that a side which is out has stored.
type Snapshot struct {
	Term    Term     // of the active
	Last    Position // up to where it reaches
	Terms   []Term   // that it leads through
	Records []api.Record
}

// Join asks the standby whether it is in step from now on: it has, or can append,
// all that leads to the term, which begins when it accepts (J3).
type Join struct {
	Term    Term
	Before  Position // the batch behind which Batches go on
	Batches []Batch  // the last begins the term, or goes on in it
}

// Claim asks for a voice.
type Claim struct {
	Number  Term        `wire:"1"` // the term that is to begin
	Kind    Kind        `wire:"2"`
	Base    Term        `wire:"3"` // the newest term that the claimant knows
	History []Term      `wire:"4"` // that its store leads through, the newest of them
	Asked   api.Instant `wire:"5"` // by the claimant's clock
	Shown   Term        `wire:"6"` // the newest claim to which the other side has given its voice
}

// Intent tells the witness of a claim that follows unless the other side is heard first.
// It has no answer (W6).
type Intent struct {
	Claim `wire:"1"`
}

// Kind is the way in which a term begins, or is to begin.
type Kind uint8

// Ways in which a term begins.
const (
	TakeOver  Kind = iota + 1 // a side that is not active becomes so; it has all that was promised
	GoOn                      // the active goes on alone
	LostStart                 // a side becomes active that may lack something
	Joined                    // both are in step again; nobody claims that
	kinds
)

// String returns the word that metrics have.
func (k Kind) String() string {
	switch k {
	case TakeOver:
		return "take"
	case GoOn:
		return "alone"
	case LostStart:
		return "lost"
	case Joined:
		return "join"
	}
	return "none"
}

// Voice answers a claim. A side that refuses sends a Beat instead.
type Voice struct {
	Number Term        `wire:"1"`
	Given  bool        `wire:"2"`
	Newest Term        `wire:"3"` // that a witness knows
	Asked  api.Instant `wire:"4"` // from the claim
}

// Renew tells the witness every T how a side stands.
type Renew struct {
	Term    Term        `wire:"1"` // 0 while it has an open claim
	Stands  Stands      `wire:"2"`
	Active  bool        `wire:"3"`
	History []Term      `wire:"4"`
	Shown   Term        `wire:"5"`
	Sent    api.Instant `wire:"6"` // by the sender's clock
}

// Lease answers a Renew.
type Lease struct {
	Sent   api.Instant `wire:"1"` // from the Renew
	Newest Term        `wire:"2"` // that the witness knows; 0: it does not know the pair
}

func (*Beat) message() {}

func (*Ask) message() {}

func (*Batches) message() {}

func (*Acked) message() {}

func (*Snapshot) message() {}

func (*Join) message() {}

func (*Claim) message() {}

func (*Intent) message() {}

func (*Voice) message() {}

func (*Renew) message() {}

func (*Lease) message() {}
