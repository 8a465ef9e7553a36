package recording

import "encoding/json"

// Trial describes the simulated run that a file has recorded.
type Trial struct {
	World      string         `json:"world"`
	Seed       uint64         `json:"seed"`
	Parameters map[string]any `json:"parameters"` // of a sweep: a number for "team", and strings
	Experiment string         `json:"experiment"` // a checksum of the settings, parameters and files of this run
	Digest     string         `json:"digest"`     // a checksum of the readings
	Robots     []Motion       `json:"robots"`

	// Recordings of 0.9 and earlier lack these.
	Outcome  string   `json:"outcome,omitempty"`  // as run reported it
	Warnings []string `json:"warnings,omitempty"` // about the controller and the simulator
	Sweep    Sweep    `json:"sweep,omitzero"`
	Sources  Sources  `json:"sources,omitempty"`

	Result json.RawMessage `json:"result,omitempty"` // as run needs it to resume a sweep
}

// Sources are checksums of the inputs of a trial: its settings, and each file before its ${NAME} were
// replaced. A file's key is its path from the folder of the world or configuration that was run.
type Sources map[string]string

// AgreeWith reports whether each input that both have is the same.
func (s Sources) AgreeWith(other Sources) bool {
	for name, sum := range other {
		if known, found := s[name]; found && known != sum {
			return false
		}
	}
	return true
}

// Sweep describes what the trials of one command have in common.
type Sweep struct {
	Settings      string  `json:"settings"` // for people: the controller, rules and so on
	Duration      float64 `json:"duration"` // s
	Axes          []Axis  `json:"axes,omitempty"`
	HasController bool    `json:"controller,omitempty"`
	IsStage       bool    `json:"stage,omitempty"`
	HasUntil      bool    `json:"until,omitempty"` // a trial may end before Duration
}

// Axis is a parameter of a sweep, with its values in the order in which they were given.
type Axis struct {
	Name      string   `json:"name"`
	Values    []string `json:"values"`
	IsInFiles bool     `json:"in_files,omitempty"` // the world or its configuration uses it
}

// Motion is what a robot did according to the simulator, whatever its sensors said.
type Motion struct {
	Robot      string  `json:"robot"`
	Distance   float64 `json:"distance"` // m
	Collisions int     `json:"collisions"`
	Turned     float64 `json:"turned,omitempty"` // rad; 0.9 and earlier do not store it
}

// trialMetadata names the metadata record. Readers that do not know it skip it.
const trialMetadata = "callboard.trial"

// DescribeTrial stores a trial in the file. Call it at most once, before Close.
func (w *MCAPWriter) DescribeTrial(t *Trial) error {
	return w.writeDescription("trial", trialMetadata, t)
}

// Trial returns the stored trial. It returns nil if there is none.
func (f *File) Trial() (*Trial, error) {
	return readMetadata[Trial](f, trialMetadata, "trial")
}
