package recording

// Failure describes why a recorded experiment did not pass.
type Failure struct {
	Seed    uint64  `json:"seed"`
	Rule    string  `json:"rule,omitempty"`  // its name; empty if no rule decided, as after a controller's crash
	When    string  `json:"when,omitempty"`  // the rule's condition
	Robot   string  `json:"robot,omitempty"` // empty if the failure is not one robot's
	Time    float64 `json:"time"`            // reading time in s
	Message string  `json:"message"`
}

// IsAbort reports whether the run ended without a verdict on its rules. f may be nil.
func (f *Failure) IsAbort() bool { return f != nil && f.Rule == "" }

// failureMetadata names the metadata record. Readers that do not know it skip it.
const failureMetadata = "callboard.failure"

// DescribeFailure stores a failure in the file. Call it at most once, before Close.
func (w *MCAPWriter) DescribeFailure(f *Failure) error {
	return w.writeDescription("failure", failureMetadata, f)
}

// Failure returns the stored failure. It returns nil if there is none.
func (f *File) Failure() (*Failure, error) {
	return readMetadata[Failure](f, failureMetadata, "failure")
}
