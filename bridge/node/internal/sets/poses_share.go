package sets

import (
	"maps"
	"slices"
	"strings"

	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// demand tracks the installed subscriptions that need poses. It belongs to the installer.
type demand struct {
	comparing map[api.Handle][]*subscribe.Subscription
	listeners map[api.Handle]*poses.Listener      // of other brokers
	asked     map[api.Handle][]condition.Argument // by those
}

// updateDemand starts and stops stages and listeners after sets have changed.
func (i *installer) updateDemand(changes []*install) {
	d := &i.demand
	ss := i.shared
	changed := false
	if d.comparing == nil {
		d.comparing, d.listeners = map[api.Handle][]*subscribe.Subscription{}, map[api.Handle]*poses.Listener{}
		d.asked = map[api.Handle][]condition.Argument{}
	}
	var requests []*install
	for _, in := range changes {
		h := in.Handle
		changed = changed || d.comparing[h] != nil || d.listeners[h] != nil
		if l := d.listeners[h]; l != nil {
			l.Close()
		}
		delete(d.listeners, h)
		delete(d.comparing, h)
		delete(d.asked, h)
		if len(in.Put) == 1 && in.Put[0].Poses != nil && in.Put[0].Poses.Broker != ss.Network.ID {
			requests, changed = append(requests, in), true
			arguments, err := poses.Arguments(in.Put[0].Poses.Arguments).List()
			if err != nil {
				ss.Network.Log.Warn("cannot read the fleet functions of another broker", "broker", in.Put[0].Poses.Broker, "error", err)
			}
			d.asked[h] = arguments
		}
		if s := i.sets[h]; s != nil {
			for _, sub := range s.Comparing() {
				d.comparing[h], changed = append(d.comparing[h], sub), true
			}
		}
	}
	if !changed {
		return
	}
	comparing := slices.Concat(slices.Collect(maps.Values(d.comparing))...)
	i.robots.Compare(comparing, len(d.listeners)+len(requests) > 0, slices.Concat(slices.Collect(maps.Values(d.asked))...))
	i.tellArguments()
	for _, in := range requests {
		asked := in.Put[0].Poses
		published := strings.FieldsFunc(asked.Published, func(r rune) bool { return r == '\n' })
		d.listeners[in.Handle] = poses.PublishedOf(i.robots.Poses()).Listen(asked.World, published, asked.After, poses.Arguments(asked.Arguments), func(l *poses.Listener) {
			ss.Later(func() { ss.sharePoses(in.Install, l) })
		})
	}
}

// sharePoses turns a listener's batches into notifications of the subscription that asked for them.
func (ss *Sets) sharePoses(to *api.Install, l *poses.Listener) {
	for _, batch := range l.Take() {
		if !batch.Backlog {
			batch.Dates.Sender = ss.Date(batch.Dates.Local)
		}
		data, err := batch.Encode()
		if err != nil {
			ss.Network.Log.Error("cannot encode poses for another broker", "error", err)
			continue
		}
		ss.Step(ss.Network.Now(), &api.Matched{
			Reading: &api.Reading{Robot: sendqueue.PosesRobot, Interface: "proximity", Messages: data},
			Hits:    []api.Hit{{Handle: to.Handle, Set: to.Set, Names: []protocol.Matched{{ID: to.Put[0].ID, Values: protocol.NoValues}}}},
		})
	}
}
