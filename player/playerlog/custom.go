package playerlog

import "callboard/player/iface"

// customFields is the message's body as one hexadecimal token, so that strings and all
// digits survive. Player's reader does not know the interface.
func customFields(l *text, p *iface.CustomData) {
	var body []byte
	if l.writing {
		body, _ = iface.Append(nil, p) // the struct has no limit that could fail
	}
	at := l.at
	if l.hex(&body); l.writing {
		return
	}
	if err := iface.Decode(body, p); err != nil {
		l.fail(at, "invalid custom fields: %v", err)
	}
}
