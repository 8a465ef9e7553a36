package clientapi

// Clip describes a file that a rule has recorded.
type Clip struct {
	Name  string  `json:"name"` // the file's; unique
	Path  string  `json:"-"`
	Rule  string  `json:"rule"`
	Robot string  `json:"robot"`
	Time  float64 `json:"time"` // s, Unix, of the first event
	Bytes int64   `json:"bytes"`
}
