package client

import (
	"fmt"
	"strings"

	"callboard/player"
	"callboard/player/checkpoint"
	"callboard/player/iface"
)

// waits is the property of a log device that is 0 when a replay goes as fast as
// its clients take it. Player's own reader does not have it, and refuses.
const waits = "speed"

// askPace finds out, before anything is opened, whether the server is a replay
// that waits for its clients.
func (s *session) askPace(list []player.Addr) error {
	if s.cfg.Room == nil {
		return nil
	}
	for _, addr := range list {
		if addr.Interf != player.InterfaceLog {
			continue
		}
		s.mayBeReplay = strings.HasSuffix(s.version, ours)
		asked := &iface.DblpropReq{Key: iface.CString(waits)}
		return s.own(s.lastRead, addr, iface.ReqGetDblprop, asked, func(a answer) error {
			if a.failed() != nil {
				s.ruleOutReplay()
				return nil
			}
			var speed iface.DblpropReq
			if err := iface.Decode(a.body, &speed); err != nil {
				s.count.undecodable.Add(1)
				s.ruleOutReplay()
				return nil
			}
			s.awaitsClients = speed.Value == 0
			if !strings.HasSuffix(s.version, ours) {
				return nil
			}
			return s.askCheckpoint(addr, true)
		})
	}
	return nil
}

// askCheckpoint confirms the readings so far to a replay. The request never expires,
// because the reply queues after readings that may wait for room.
func (s *session) askCheckpoint(log player.Addr, first bool) error {
	takeReply := func(a answer) error {
		refused := a.header.Type == player.Nack
		if a.err != nil {
			return nil
		}
		if refused && first {
			s.ruleOutReplay()
			return nil
		}
		if !refused {
			var pace iface.Uint32
			if err := iface.Decode(a.body, &pace); err != nil {
				return fmt.Errorf("checkpoint of the replay: %w", err)
			}
			s.setPace(checkpoint.Pace(pace.Value))
		}
		return s.askCheckpoint(log, false)
	}
	return s.ask(&exchange{id: id(log), subtype: checkpoint.Subtype, fn: takeReply}, log, nil)
}

func (s *session) setPace(pace checkpoint.Pace) {
	s.awaitsClients = pace&checkpoint.Waits != 0
	s.streaming = pace&checkpoint.Streaming != 0
	s.pace.Store(uint32(pace))
	if s.cfg.Pace != nil {
		s.cfg.Pace(s.awaitsClients, s.streaming)
	}
	s.reportPlayback()
}

// hold waits for room, if the server does.
func (s *session) hold() error {
	for s.awaitsClients {
		room := s.cfg.Room()
		if room == nil {
			return nil
		}
		s.endBurst() // the Relay's clients may have to read before there is room
		select {
		case <-room:
		case <-s.stopping:
			return fmt.Errorf("ended while there was no room for readings")
		}
	}
	return nil
}

// endBurst lets the Relay send the readings that it has been given.
func (s *session) endBurst() {
	if s.burst {
		s.burst = false
		s.cfg.Relay.Burst()
	}
}
