package protocol

// OpBlind is the operation of Blind.
const OpBlind = "blind"

// Blind lists the robots for which subscriptions lack an input. It replaces the previous Blind
// of each of those subscriptions. Without causes, they lack nothing any more.
type Blind struct {
	Op     string       `json:"op"`
	IDs    []string     `json:"ids"`
	Causes []BlindCause `json:"causes"`
}

// BlindCause is one missing input and the robots that lack it. A robot has one cause at a time.
type BlindCause struct {
	// Cause is no_device, no_reading, silent, stale, unseen, no_value, away, no_pose, other_robot,
	// resetting or failed. A newer broker may have more.
	Cause   string   `json:"cause"`
	Of      string   `json:"of,omitempty"` // the interface, device, field, other robot or error
	Message string   `json:"message"`      // for people, such as "no bumper"
	Robots  []string `json:"robots"`       // sorted
}
