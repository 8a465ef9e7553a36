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

// keyCache has the keys of one record. The zero value has those of the empty record.
type keyCache struct {
	record Record
	header []string
	byPart map[string][]string
}

// keysOf is Record.Keys, but encodes only what differs from the previous call's record.
func (c *keyCache) keysOf(r Record) (keys []string) {
	if !r.hasSameHeader(c.record) {
		*c = keyCache{header: r.headerKeys()}
	}
	if c.byPart == nil {
		c.byPart = map[string][]string{}
	}
	keys = append(keys, c.header...)
	for name, text := range r.Parts {
		if previous, found := c.record.Parts[name]; !found || text != previous {
			c.byPart[name] = r.partKeys(name)
		}
		keys = append(keys, c.byPart[name]...)
	}
	c.record = r
	return keys
}
