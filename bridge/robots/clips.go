package robots

// Clip describes a file that a rule has recorded.
type Clip struct {
	Name  string  `json:"name"` // the file's; unique
	Path  string  `json:"-"`
	Rule  string  `json:"rule"`
	Robot string  `json:"robot"`
	Time  float64 `json:"time"` // s, Unix, of the first event
	Bytes int64   `json:"bytes"`
}

// Clips returns the clips of the rules in force, newest first, with those of earlier processes.
func (r *Robots) Clips() []Clip { return nil }
