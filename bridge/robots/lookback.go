package robots

import (
	"context"
	"slices"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
)

// While somebody wants to look back, each robot's last minute is kept as Player's bytes.
const (
	pastLength = time.Minute
	pastLease  = 2 * time.Minute // for which one KeepPast holds
	minPast    = 512 << 10       // bytes of a robot; with less, looking back is not worth the copying
	pastChunk  = 32 << 10        // bytes that are allocated at a time
	pastEntry  = 80              // bytes of an entry beside its body
)

// past is what a robot's matching was given of late. It is guarded by the session's
// testing lock. Entries are never changed, so a copy can be read without it.
type past struct {
	since, until time.Time // all is there since, and is kept until; zero: nothing is
	entries      []entry
	bytes, limit int
	chunk        []byte // where the next body goes
}

// entry is a message; or, without a device, the end of a round or of a session.
type entry struct {
	at      time.Time
	device  *player.Device
	time    float64 // s, Player's
	body    []byte
	subtype uint8
	down    bool
	silent  bool // not a message: the device has fallen silent
}

// add keeps a copy of an entry, and lets go of what is too old or too much.
func (p *past) add(e entry) {
	if p.until.IsZero() {
		return
	}
	if e.at.After(p.until) {
		*p = past{}
		return
	}
	if len(e.body) > cap(p.chunk) {
		p.chunk = make([]byte, 0, max(pastChunk, len(e.body)))
	}
	e.body = append(p.chunk, e.body...)
	p.chunk = e.body[len(e.body):]
	p.entries, p.bytes = append(p.entries, e), p.bytes+len(e.body)+pastEntry
	for len(p.entries) > 0 && (p.bytes > p.limit || e.at.Sub(p.entries[0].at) > pastLength) {
		p.since, p.bytes = p.entries[0].at, p.bytes-len(p.entries[0].body)-pastEntry
		p.entries = p.entries[1:]
	}
}

// KeepPast has the robots' last minute kept from now on, for two minutes, in so many
// bytes for all. Of very many robots nothing is kept.
func (r *Robots) KeepPast(bytes int) {
	all, now := r.now().byName, time.Now()
	if bytes < minPast*len(all) {
		return
	}
	for _, one := range all {
		one.session.testing.Lock()
		if now.After(one.past.until) {
			one.past = past{since: now}
		}
		one.past.until, one.past.limit = now.Add(pastLease), bytes/len(all)
		one.session.testing.Unlock()
	}
}

// Hindsight is what a subscription would have been told, had it begun a while ago.
type Hindsight struct {
	Fired   int     `json:"fired"`   // notifications
	Seconds float64 `json:"seconds"` // ago: as far as all its robots' pasts reach, 60 at most
	Robots  int     `json:"robots"`  // that this broker reads and the subscription is allowed to see
}

// LookBack tests what KeepPast has kept. matcher has compiled sub, and is nobody else's.
func (r *Robots) LookBack(ctx context.Context, matcher *subscribe.Matcher, sub *subscribe.Subscription) (h Hindsight, err error) {
	now, length, pasts := time.Now(), pastLength, map[*robot][]entry{}
	for name, one := range r.now().byName {
		if subscribe.MatchesAny(sub.Allowed, name) {
			h.Robots++
		}
		if !sub.WantsRobot(name) && !sub.OnTicks() {
			continue
		}
		one.session.testing.Lock()
		p := one.past
		one.session.testing.Unlock()
		if now.After(p.until) {
			p = past{since: now}
		}
		pasts[one], length = p.entries, max(0, min(length, now.Sub(p.since)))
	}
	h.Seconds = length.Seconds()
	matcher.Install(1, []*subscribe.Subscription{sub})
	offline := matcher.NewOffline()
	var arrived time.Time
	clock := func() float64 { return (pastLength + arrived.Sub(now)).Seconds() }
	for one, entries := range pasts {
		from, _ := slices.BinarySearchFunc(entries, now.Add(-length), func(e entry, t time.Time) int { return e.at.Compare(t) })
		s := offline.NewSession(subscribe.SessionConfig{Robot: one.name, World: one.session.server.World, Bare: true, Clock: clock, Emit: func(*subscribe.Matched) { h.Fired++ }})
		for rest := entries[from:]; len(rest) > 0; {
			if rest, err = replay(ctx, s, rest, &arrived); err != nil {
				return Hindsight{}, err
			}
		}
	}
	offline.End()
	return h, nil
}

// replay tests the entries of one session with a Player server, and returns those of
// later ones. It sets arrived to the time of each.
func replay(ctx context.Context, s *subscribe.Session, entries []entry, arrived *time.Time) (rest []entry, err error) {
	if end := slices.IndexFunc(entries, func(e entry) bool { return e.down }); end >= 0 {
		entries, rest = entries[:end], entries[end+1:]
		defer s.Down()
	}
	var devices []*player.Device
	known := map[player.Addr]*player.Device{}
	for _, e := range entries {
		if e.device != nil && known[e.device.Addr] == nil {
			known[e.device.Addr], devices = e.device, append(devices, e.device)
		}
	}
	s.Up(devices)
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if *arrived = e.at; e.device == nil {
			s.Flush()
			continue
		}
		if known[e.device.Addr] != e.device {
			known[e.device.Addr] = e.device
			s.Changed(e.device)
		}
		if e.silent {
			continue
		}
		var payload any = &iface.Raw{}
		if form, ok := iface.Lookup(e.device.Interf, player.Data, e.subtype); ok {
			payload = form.New()
			_ = form.Decode(e.body, payload) // it was decoded when it came
		}
		s.Arrive(player.Reading{Device: e.device, Subtype: e.subtype, Time: e.time, Payload: payload})
	}
	return rest, nil
}
