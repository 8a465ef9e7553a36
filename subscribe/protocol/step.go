package protocol

// Operations of the lockstep loop. Only `callboard run` serves them.
const (
	OpStep    = "step"
	OpStepped = "stepped"
)

// Step applies Commands in order and advances the simulation by one step.
// Everything that the client sent before it takes effect first.
type Step struct {
	Op       string        `json:"op"`
	Commands []StepCommand `json:"commands,omitempty"`
}

// StepCommand is a Command inside a Step. It gets no Reply.
type StepCommand struct {
	Robot     string `json:"robot"`
	Interface string `json:"interface,omitempty"`
	Index     *int   `json:"index,omitempty"`
	Name      string `json:"name"`
	Args      []any  `json:"args,omitempty"`
}

// Stepped answers Step, after all notifications of the step.
type Stepped struct {
	Op     string      `json:"op"`
	Step   uint64      `json:"step"` // counts from 1
	Time   float64     `json:"time"` // s, simulated
	Done   bool        `json:"done"` // the run is over, and the controller should exit
	Errors []StepError `json:"errors,omitempty"`

	Limited []StepLimit `json:"limited,omitempty"`
}

// StepLimit reports a velocity of a Step that rules reduced.
type StepLimit struct {
	Robot     string   `json:"robot"`
	LimitedBy []string `json:"limited_by"` // names of rules
}

// StepError reports a refused command of a Step.
type StepError struct {
	Index   int    `json:"index"` // in Step.Commands
	Code    Code   `json:"code"`
	Message string `json:"message"`
}
