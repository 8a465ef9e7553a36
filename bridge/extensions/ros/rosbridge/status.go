package rosbridge

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
)

// maxLogged is how many status messages of a client are logged per minute.
const maxLogged = 10

// ForRequest returns the dialect for one handshake. rosbridge_suite sends no status
// messages, and roslibpy (built on Autobahn) raises an exception for each. They are
// on by default only for other clients at /rosbridge, which may depend on them.
func (d *Dialect) ForRequest(r *http.Request) clientapi.Dialect {
	if strings.HasPrefix(r.RequestURI, "/rosbridge") && !strings.HasPrefix(r.UserAgent(), "AutobahnPython") {
		return d
	}
	return quietDialect{d}
}

// quietDialect starts its clients at the status level none.
type quietDialect struct{ *Dialect }

func (d quietDialect) Attach(ctx context.Context, conn clientapi.Conn, _ string) clientapi.Speaker {
	return d.attach(ctx, conn, levelNone)
}

// statusLog limits how much one client adds to the broker's log.
type statusLog struct {
	from  sender.Sender
	since time.Time
	count int
}

// wantsStatus reports whether the client gets a status message, and logs the problem
// if it does not. mu is held.
func (c *client) wantsStatus(l level, err error) bool {
	if l <= c.level {
		return true
	}
	if time.Since(c.log.since) > time.Minute {
		c.log.since, c.log.count = time.Now(), 0
	}
	if c.log.count++; c.log.count <= maxLogged {
		c.dialect.graph.Logger().Warn("rosbridge client error", "remote", c.log.from.Name, "error", fmt.Sprintf("%.500s", err))
	}
	return false
}

// writeError is status for Notify and Send. mu is held.
func (c *client) writeError(to clientapi.Messages, id json.RawMessage, err error) {
	if c.wantsStatus(levelError, err) {
		c.writeText(to, newStatus(id, levelError, err).text, 0)
	}
}
