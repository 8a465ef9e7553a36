package bridge_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/internal/rig"

	"github.com/gorilla/websocket"
)

// plainClient speaks the protocol without a library. It keeps the messages that it skips.
type plainClient struct {
	*dialectProgram
	skipped []string
	resume  string // the fields of a hello that resumes its session
}

// plainHello connects and sends a hello with further fields.
func plainHello(t *testing.T, url string, fields ...string) *plainClient {
	t.Helper()
	ws, _, err := rig.Of(t).WebSocket().Dial(url, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ws.Close() })
	c := &plainClient{dialectProgram: &dialectProgram{ws, t}}
	c.say(`{` + strings.Join(append(fields, `"op":"hello"`), ",") + `}`)
	var welcome struct{ Client, Session string }
	if err := json.Unmarshal([]byte(c.expect("welcome")), &welcome); err != nil {
		t.Fatal(err)
	}
	c.resume = fmt.Sprintf(`"client":%q,"session":%q`, welcome.Client, welcome.Session)
	return c
}

// expect returns the next message with an op, which must contain all parts.
func (c *plainClient) expect(op string, parts ...string) (text string) {
	c.t.Helper()
	is := func(m string) bool { return strings.HasPrefix(m, `{"op":"`+op+`"`) }
	if i := slices.IndexFunc(c.skipped, is); i >= 0 {
		text = c.skipped[i]
		c.skipped = slices.Delete(c.skipped, i, i+1)
	} else {
		text = string(c.hears(op, func(_ bool, m []byte) bool {
			if !is(string(m)) {
				c.skipped = append(c.skipped, string(m))
			}
			return is(string(m))
		}))
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.t.Fatalf("got %s, want %s in it", text, part)
		}
	}
	return text
}

func (c *plainClient) watch(id, condition string, fields ...string) (subscribed string) {
	c.t.Helper()
	c.say(`{` + strings.Join(append(fields, fmt.Sprintf(`"op":"subscribe","id":%q,"condition":%q`, id, condition)), ",") + `}`)
	return c.expect("subscribed")
}

func publishText(id, robot, interf, reading string) string {
	return fmt.Sprintf(`{"op":"publish","id":%q,"robot":%q,"interface":%q,"reading":%s}`, id, robot, interf, reading)
}

// heat publishes a value with itself as the id, and waits for success.
func (c *plainClient) heat(robot string, value int) {
	c.t.Helper()
	c.say(publishText(fmt.Sprint(value), robot, "custom", fmt.Sprintf(`{"heat":%d}`, value)))
	c.expect("reply", `"ok":true`)
}

func (c *plainClient) goodbye() {
	c.t.Helper()
	if err := c.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, "goodbye"), time.Now().Add(patience)); err != nil {
		c.t.Fatal(err)
	}
}
