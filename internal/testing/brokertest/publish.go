package brokertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

// PlainClient speaks the protocol without a library. It keeps the messages that it skips.
type PlainClient struct {
	*DialectProgram
	skipped []string
	Resume  string // the fields of a hello that resumes its session
}

// PlainHello connects and sends a hello with further fields.
func PlainHello(t *testing.T, url string, fields ...string) *PlainClient {
	t.Helper()
	ws, _, err := rig.Of(t).WebSocket().Dial(url, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ws.Close() })
	c := &PlainClient{DialectProgram: &DialectProgram{ws, t}}
	c.Say(`{` + strings.Join(append(fields, `"op":"hello"`), ",") + `}`)
	var welcome struct{ Client, Session string }
	if err := json.Unmarshal([]byte(c.Expect("welcome")), &welcome); err != nil {
		t.Fatal(err)
	}
	c.Resume = fmt.Sprintf(`"client":%q,"session":%q`, welcome.Client, welcome.Session)
	return c
}

// Expect returns the next message with an op, which must contain all parts.
func (c *PlainClient) Expect(op string, parts ...string) (text string) {
	c.T.Helper()
	is := func(m string) bool { return strings.HasPrefix(m, `{"op":"`+op+`"`) }
	if i := slices.IndexFunc(c.skipped, is); i >= 0 {
		text = c.skipped[i]
		c.skipped = slices.Delete(c.skipped, i, i+1)
	} else {
		text = string(c.Hears(op, func(_ bool, m []byte) bool {
			if !is(string(m)) {
				c.skipped = append(c.skipped, string(m))
			}
			return is(string(m))
		}))
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.T.Fatalf("got %s, want %s in it", text, part)
		}
	}
	return text
}

func (c *PlainClient) Watch(id, condition string, fields ...string) (subscribed string) {
	c.T.Helper()
	c.Say(`{` + strings.Join(append(fields, fmt.Sprintf(`"op":"subscribe","id":%q,"condition":%q`, id, condition)), ",") + `}`)
	return c.Expect("subscribed")
}

func PublishText(id, robot, interf, reading string) string {
	return fmt.Sprintf(`{"op":"publish","id":%q,"robot":%q,"interface":%q,"reading":%s}`, id, robot, interf, reading)
}

// Heat publishes a value with itself as the id, and waits for success.
func (c *PlainClient) Heat(robot string, value int) {
	c.T.Helper()
	c.Say(PublishText(fmt.Sprint(value), robot, "custom", fmt.Sprintf(`{"heat":%d}`, value)))
	c.Expect("reply", `"ok":true`)
}

func (c *PlainClient) Goodbye() {
	c.T.Helper()
	if err := c.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, "goodbye"), time.Now().Add(Patience)); err != nil {
		c.T.Fatal(err)
	}
}
