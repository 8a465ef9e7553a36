package bench

import (
	"bufio"
	"fmt"
	"net"
	"sync/atomic"

	"callboard/player"
	"callboard/player/iface"
)

// skipper is a Player client in push mode that counts a laser's scans without decoding them.
type skipper struct {
	conn     net.Conn
	opened   chan struct{} // closed once the laser is open
	messages atomic.Uint64
}

// run opens the laser and reads until the connection is closed.
func (s *skipper) run() error {
	in := bufio.NewReader(s.conn)
	if _, err := in.Discard(player.BannerSize); err != nil {
		return err
	}
	if err := s.request(player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Push}); err != nil {
		return err
	}
	if err := s.request(player.PlayerDev, &iface.DeviceReq{Addr: player.Addr{Interf: player.InterfaceLaser}, Access: player.AccessOpen}); err != nil {
		return err
	}
	for {
		head, err := in.Peek(player.HeaderSize)
		if err != nil {
			return err
		}
		h, err := player.ParseHeader(head)
		if err != nil {
			return err
		}
		if _, err := in.Discard(player.HeaderSize + int(h.Size)); err != nil {
			return err
		}
		switch {
		case h.Type == player.Data:
			s.messages.Add(1)
		case h.Type == player.Nack:
			return fmt.Errorf("got %s", h)
		case h.Type == player.Ack && h.Subtype == player.PlayerDev:
			close(s.opened)
		}
	}
}

// request sends a request to the server itself.
func (s *skipper) request(subtype uint8, payload any) error {
	body, err := iface.Append(nil, payload)
	if err != nil {
		return err
	}
	h := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Request, Subtype: subtype, Size: uint32(len(body))}
	_, err = s.conn.Write(append(h.Append(nil), body...))
	return err
}
