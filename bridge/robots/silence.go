package robots

import (
	"callboard/bridge/robots/explain"
	"callboard/internal/smallmap"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// A robot whose devices are all silent is reported as away. Its session with the Player
// server continues, so commands still reach it. All functions here need the testing lock.

// silenceCause explains why a robot whose devices are all silent is away.
func (r *robot) silenceCause() string {
	if r.pilot.HasDrive() {
		return "all sensors are silent; the bridge, its link or the robot's nodes have stalled"
	}
	if r.session.mayBePaused() {
		return explain.SilentStage
	}
	return "all devices are silent, although the Player server answers"
}

// mayBePaused reports whether the server is a real Stage that has stopped answering. It needs no lock.
func (s *session) mayBePaused() bool { return s.client != nil && !s.client.StageSilentSince().IsZero() }

// noteSilence reports whether a listed device is silent, if that has changed. The annotation
// comes from this broker's client, or from a replay or gateway that it reads.
func (r *robot) noteSilence(d *player.Device) {
	name, silent := d.Addr.String(), d.Annotation.Silent
	r.mu.Lock()
	_, wasSilent := r.silent[name]
	r.mu.Unlock()
	if !silent {
		r.reviewSilence(nil) // a robot is up before its devices are
	}
	if silent != wasSilent {
		r.silence(name, silent)
	}
	if silent {
		r.reviewSilence(nil)
	}
}

// reviewSilence reports that the whole robot has fallen silent, or has resumed. sending is
// a device whose reading has just arrived, or nil.
func (r *robot) reviewSilence(sending *player.Device) {
	r.mu.Lock()
	someSilent, someLive := false, false
	for _, d := range r.devices {
		if d.Annotation.Silent {
			someSilent = someSilent || !d.Annotation.Published
		} else if d == sending || d.Annotation.Published || smallmap.Get(&r.meters, device{d.Interf, d.Index}) != nil {
			someLive = true
		}
	}
	mute, devices := someSilent && !someLive, r.devices
	changed := r.state == protocol.RobotUp && mute != r.mute
	if changed {
		r.mute, r.since = mute, r.session.now()
	}
	r.mu.Unlock()
	switch comings := r.session.owner.comings; {
	case changed && mute:
		comings.Warn("robot away", "robot", r.name, "player", r.session.server.Address, "error", r.silenceCause())
		r.tell(Event{State: protocol.RobotAway})
	case changed:
		comings.Info("robot up", "robot", r.name, "player", r.session.server.Address, "devices", len(devices))
		r.tell(Event{State: protocol.RobotUp, Devices: addresses(devices), Bounds: r.bounds.of(devices)})
	}
}
