package push

import (
	"encoding/json"
	"testing"

	"callboard/subscribe/protocol"
)

// Released libraries find the caller of a keyed command only by its key.
func TestRefusedCommandsRepeatTheirKey(t *testing.T) {
	s := start(t, Config{Tokens: labTokens})
	for _, tt := range []struct {
		token, robot, name string
		code               protocol.Code
	}{
		{"s3cret", "x0", "stop", protocol.Forbidden},
		{"s3cret", "r*", "stop", protocol.BadMessage},
		{"s3cret", "r0", "pause", protocol.Forbidden},
		{"look", "r0", "stop", protocol.Forbidden},
		{"drive", "r0", "take", protocol.BadMessage},
		{"drive", "r0", "forget", protocol.BadMessage},
	} {
		c := s.dial(t, nil, nil)
		c.send(`{"op":"hello","token":"` + tt.token + `"}`)
		c.expect(welcome)
		c.send(`{"op":"command","id":"c","robot":"` + tt.robot + `","name":"` + tt.name + `","key":"k"}`)
		text := c.next()
		var reply protocol.Reply
		if err := json.Unmarshal([]byte(text), &reply); err != nil {
			t.Fatal(err)
		}
		if reply.ID != "c" || reply.Key != "k" || reply.Error == nil || reply.Error.Code != tt.code {
			t.Errorf("%+v: got %s", tt, text)
		}
	}
}
