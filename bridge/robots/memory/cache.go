package memory

import "encoding/json"

// encodedValue is a value of a part, and its JSON.
type encodedValue struct {
	value any
	text  string
}

// Encode returns the JSON of a part's value. Unless equal is nil, the entry keeps the value, which
// must then never change, and reuses its JSON for the equal values that follow.
func (e *Entry) Encode(part string, value any, equal func(a, b any) bool) (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if last, found := e.encoded[part]; found && equal != nil && equal(last.value, value) {
		return last.text, nil
	}
	encoded, err := json.Marshal(value)
	text := string(encoded)
	if err != nil || equal == nil {
		return text, err
	}
	if e.encoded == nil {
		e.encoded = map[string]encodedValue{}
	}
	e.encoded[part] = encodedValue{value: value, text: text}
	return text, nil
}
