//go:build linux

package conformance

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"
)

// The pace of a link of 160 kbit/s.
const (
	trickleBytes = 2000
	tricklePause = 100 * time.Millisecond
)

// longReply returns the frame of a reply to the client's last message.
func (p *peer) longReply(resultBytes int) []byte {
	text := fmt.Sprintf(`{"op":"reply","id":%q,"ok":true,"result":["%0*d"]}`, p.id, resultBytes, 0)
	header := binary.BigEndian.AppendUint64([]byte{0x81, 127}, uint64(len(text)))
	return append(header, text...)
}

// trickle sends the first bytes of a frame slowly. As a broker does, it announces the frame
// if the client has asked for that.
func (p *peer) trickle(frame []byte, bytes int) error {
	if p.hello["announce"] == true {
		if err := p.say(fmt.Appendf(nil, `{"op":"announce","bytes":%d}`, len(frame))); err != nil {
			return err
		}
	}
	ticker := time.NewTicker(tricklePause)
	defer ticker.Stop()
	for piece := range slices.Chunk(frame[:bytes], trickleBytes) {
		<-ticker.C
		if _, err := p.socket.NetConn().Write(piece); err != nil {
			return err
		}
	}
	return nil
}

// trickleReply plays "trickle all" and "trickle part".
func (p *peer) trickleReply(amount string) error {
	frame := p.longReply(120_000)
	switch amount {
	case "all":
		return p.trickle(frame, len(frame))
	case "part":
		return p.trickle(frame, trickleBytes)
	}
	return fmt.Errorf("trickle %q; expected all or part", amount)
}
