package callboardv1

import (
	"strconv"

	"callboard/subscribe/protocol"
)

// AppendAnnouncement appends the message that precedes a long one, if hello has asked for it.
func (c *client) AppendAnnouncement(dst []byte, size int) []byte {
	if !c.wantsAnnouncements.Load() {
		return dst
	}
	if !c.cbor {
		return appendAnnouncement(dst, size)
	}
	text := c.dialect.text()
	defer c.dialect.keep(text)
	*text = appendAnnouncement((*text)[:0], size)
	return protocol.AppendCBOR(dst, *text)
}

func appendAnnouncement(dst []byte, size int) []byte {
	dst = append(dst, `{"op":"announce","bytes":`...)
	dst = strconv.AppendInt(dst, int64(size), 10)
	return append(dst, '}')
}
