package robots

import (
	"context"
	"errors"
	"fmt"

	"callboard/bridge/drive/pilot"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// controlsReplay reports whether a command applies to a replay as well as to a simulation.
func controlsReplay(m protocol.Command) bool { return m.Name == "pause" || m.Name == "get_paused" }

// controlPlayback carries out such a command. Only a connected server shows which of the two it is.
func (r *robot) controlPlayback(ctx context.Context, m protocol.Command) (any, error) {
	ttl, err := pilot.Lifetime(m)
	if err != nil {
		return nil, err
	}
	s := r.session
	ctx, cancel := context.WithTimeout(ctx, ttl)
	defer cancel()
	select {
	case <-s.stands.passed():
	case <-s.ending:
		if next := r.successor(); next != nil {
			return next.controlPlayback(ctx, m)
		}
		return nil, fail(protocol.Unavailable, "%s is no longer read by this broker; the command %s was dropped", r.name, m.Name)
	case <-ctx.Done():
		return nil, fail(protocol.Unavailable, "%s is away; the command %s waited %v and was dropped", r.name, m.Name, ttl)
	}
	log, isReplay := s.replayLog(m.Index)
	if !isReplay {
		return r.pilot.Do(ctx, m)
	}
	if fence := s.owner.config.Fence; fence != nil {
		if err := fence(ctx, r.name); err != nil {
			return nil, pilot.Translate(err, s.server.Address, m)
		}
	}
	result, err := s.controlLog(ctx, log, m)
	if errors.As(err, new(*client.NackError)) {
		return nil, fail(protocol.NotFound, "%s: %s of the Player server %s refused %s; expected a replay", r.name, log, s.server.Address, m.Name)
	}
	return result, pilot.Translate(err, s.server.Address, m)
}

// replayLog returns the log device of a server that may be a replay. Real Stage can have a
// log device too, and our replay can stand in for the servers of a simulation's configuration.
func (s *session) replayLog(asked *int) (player.Addr, bool) {
	listed, err := s.client.Devices()
	if err != nil || s.simulated.Load() && !s.client.Native() {
		return player.Addr{}, false
	}
	index, found := pilot.Pick(listed, player.InterfaceLog, asked)
	return player.Addr{Interf: player.InterfaceLog, Index: uint16(index)}, found
}

func (s *session) controlLog(ctx context.Context, log player.Addr, m protocol.Command) (any, error) {
	if m.Name == "get_paused" {
		var state iface.LogGetState
		if err := s.requestAside(ctx, log, iface.ReqLogGetState, nil, &state); err != nil {
			return nil, err
		}
		if state.Type != iface.LogTypeRead {
			return nil, fmt.Errorf("%s writes a log; expected a replay", log)
		}
		return map[string]any{"paused": state.State == 0}, nil
	}
	_, args, err := pilot.ParseCommand(m)
	if err != nil {
		return nil, err
	}
	var request iface.LogSetReadState
	if len(args) > 0 && args[0] == 0 {
		request.State = 1
	}
	return nil, s.requestAside(ctx, log, iface.ReqLogSetReadState, &request, nil)
}

// requestAside sends a request to our replay over a connection of its own. On the session's,
// the reply would queue after readings that wait for a slow subscriber.
func (s *session) requestAside(ctx context.Context, device player.Addr, subtype uint8, request, reply any) error {
	if !s.client.Native() {
		return s.client.Request(ctx, device, subtype, request, reply)
	}
	return client.Visit(ctx, client.Config{Address: s.server.Address, Dial: s.server.Dial}, func(aside *client.Client) error {
		return aside.Request(ctx, device, subtype, request, reply)
	})
}
