package protocol

import "encoding/json"

// Limited is the result of a velocity that rules reduced, or that the base may not follow. Other
// velocities have no result.
type Limited struct {
	LimitedBy []string `json:"limited_by,omitempty"` // names of rules
	Warnings  []string `json:"warnings,omitempty"`
}

// LimitedBy returns the rules that reduced a command, given its result in any form that a
// broker or a client holds. It returns nil for every other result.
func LimitedBy(result any) []string {
	switch r := result.(type) {
	case nil:
		return nil
	case Limited:
		return r.LimitedBy
	}
	var l Limited
	if text, err := json.Marshal(result); err != nil || json.Unmarshal(text, &l) != nil {
		return nil
	}
	return l.LimitedBy
}
