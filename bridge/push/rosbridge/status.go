package rosbridge

import (
	"encoding/json"

	"callboard/bridge/attach"
)

// writeError writes a status message if the client wants errors. mu is held.
func (c *client) writeError(to attach.Messages, id json.RawMessage, err error) {
	if levelError <= c.level {
		c.writeText(to, newStatus(id, levelError, err).text, 0)
	}
}
