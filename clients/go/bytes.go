package callboard

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
)

// Bytes is binary data in a task's body or result. Its JSON form is {"$bytes": "BASE64"},
// which callboard work and callboard request convert to and from raw bytes.
type Bytes []byte

// MarshalJSON implements json.Marshaler.
func (b Bytes) MarshalJSON() ([]byte, error) {
	return append(base64.StdEncoding.AppendEncode([]byte(`{"$bytes":"`), b), `"}`...), nil
}

// UnmarshalJSON implements json.Unmarshaler. It also accepts a string, as its UTF-8 bytes,
// and null, as no bytes.
func (b *Bytes) UnmarshalJSON(value []byte) error {
	var text string
	if json.Unmarshal(value, &text) == nil {
		*b = Bytes(text)
		return nil
	}
	var object map[string]*string
	if json.Unmarshal(value, &object) != nil || len(object) != 1 || object["$bytes"] == nil {
		return errors.New(`callboard: expected {"$bytes": "BASE64"} or a string`)
	}
	data, err := base64.StdEncoding.DecodeString(*object["$bytes"])
	if err != nil {
		return fmt.Errorf("callboard: decoding $bytes: %w", err)
	}
	*b = data
	return nil
}
