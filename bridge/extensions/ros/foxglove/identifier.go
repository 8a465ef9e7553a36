package foxglove

import (
	"encoding/json"

	"callboard/subscribe/protocol"
)

// identifier is the number of a channel or subscription in a client's message.
type identifier uint32

// UnmarshalJSON accepts a whole number in any notation, such as 1.0.
func (id *identifier) UnmarshalJSON(value []byte) error {
	return json.Unmarshal([]byte(protocol.PlainInteger(string(value))), (*uint32)(id))
}
