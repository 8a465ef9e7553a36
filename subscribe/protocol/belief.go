package protocol

// Corrections is the source of the notifications with which a client's broker corrects
// states, after a gap or while a robot's broker is unreachable. Every broker continues
// this sequence, and none replays it.
const Corrections = "~corrections.1"

// Limits of a Belief. A client that exceeds one omits its belief.
const (
	MaxBelievedRobots = 100_000
	MaxBelievedStates = 250_000
)

// Belief is the result of all messages that a client has received, handled or not.
// Hello.Away and Hello.Seen complete it. The broker sends what differs from the truth.
type Belief struct {
	// Cursors has the client's position in each source of Hello.Num.
	Cursors map[string]Cursor `json:"cursors,omitempty"`
	// Robots has the source of each robot's last notify or robot message, ignoring Corrections.
	Robots map[string]string `json:"robots,omitempty"`
	// States has the last state of each change subscription and robot.
	States []BelievedState `json:"states,omitempty"`
}

// Cursor is a position in the history of a sequence.
type Cursor struct {
	Incarnation uint64 `json:"incarnation,omitempty" wire:"1"` // the last from Seen.Incarnations; 0: unknown
	Seq         uint64 `json:"seq" wire:"2"`                   // the highest number received
}

// BelievedState is a state of a change subscription. A true state names its reading, so
// that a broker that has never seen the robot can end it.
type BelievedState struct {
	ID        string  `json:"id"`
	Robot     string  `json:"robot"`
	State     bool    `json:"state"`
	Interface string  `json:"interface,omitempty"`
	Index     int     `json:"index,omitempty"`
	Time      float64 `json:"time,omitempty"`
}
