package push

import "slices"

// longMessage is the size in bytes from which a message is announced.
const longMessage = 8 << 10

// announcingSpeaker is a clientapi.Speaker whose clients may be unable to see part of a message.
type announcingSpeaker interface {
	// AppendAnnouncement appends a message of at most 125 bytes that announces a long one.
	// It appends nothing if the client has not asked for that.
	AppendAnnouncement(dst []byte, size int) []byte
}

// announce inserts an announcement before the last message, which starts at an offset.
func (s *session) announce(buf *scratch, offset int) {
	speaker, ok := s.speaker.(announcingSpeaker)
	if !ok {
		return
	}
	buf.payload = speaker.AppendAnnouncement(buf.payload[:0], buf.length()-offset)
	if len(buf.payload) == 0 {
		return
	}
	op := buf.op()
	if buf.payload[0] == '{' { // JSON is text, also before a binary frame with packed lists
		op = opText
	}
	var room [127]byte
	frame := appendControl(room[:0], op, buf.payload) // a short message is framed alike
	buf.frames = slices.Insert(buf.frames, offset, frame...)
}
