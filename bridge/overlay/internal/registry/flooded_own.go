package registry

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// Register has the robots of the own bulletin updated at the end of the step.
func (b *Flooded) Register() { b.robotNews = true }

// TellStates has their states updated at the end of the step.
func (b *Flooded) TellStates() { b.stateNews = true }

// EndStep answers the edge, and tells what is new here.
func (b *Flooded) EndStep() {
	for _, id := range base.SortedKeys(b.watches) {
		if e := b.bulletins[id]; e != nil && e.statesVersion > 0 {
			b.edge.OnKnown(id, e.robotsSince(b.watches[id]))
		}
	}
	clear(b.watches)
	if b.robotNews || b.stateNews || len(b.moved) > 0 || b.own.stamp != b.source.Present() {
		b.tellNews()
	}
}

// tellNews has the own bulletin tell of what is new here.
func (b *Flooded) tellNews() {
	m := &api.BulletinMessage{}
	if b.robotNews {
		b.robotNews = false
		b.changedRobots(m)
		b.stateNews = true
	}
	if b.stateNews {
		b.stateNews = false
		b.changedStates(m)
	}
	if len(b.moved) > 0 && b.Now() >= b.movedAt {
		b.changedPlaces(m)
		if len(b.own.places) > FewClients {
			b.movedAt = b.Now() + api.Instant(b.Config.Heartbeat)/4
		}
	}
	if len(m.Robots)+len(m.Withdrawn)+len(m.States)+len(m.Forgotten)+len(m.Clients)+len(m.Left) > 0 || b.own.stamp != b.source.Present() {
		b.publish(m)
	}
}

// Due is when clients' moves that wait are to be told.
func (b *Flooded) Due() api.Instant {
	if len(b.moved) > 0 {
		return b.movedAt
	}
	return api.Never
}

// publish floods a change of this broker's bulletin, or only another version.
func (b *Flooded) publish(m *api.BulletinMessage) {
	e := b.own
	e.stamp = b.source.Present()
	m.Broker, m.Stamp, m.From, m.StatesVersion = e.broker, e.stamp, e.version, e.statesVersion
	e.version = max(e.version+1, uint64(max(b.Now(), 0)))
	m.Version, e.said = e.version, b.Now()
	b.flood(m, "")
}

// changedRobots brings the robots of the own bulletin up to date.
func (b *Flooded) changedRobots(m *api.BulletinMessage) {
	touched, stays := map[string]bool{}, map[string]bool{}
	all := b.source.Registration(true).Robots
	for _, one := range all {
		stays[one.Robot] = true
		one.Refused = false // each broker works that out (D4)
		if old := b.robots[b.Config.ID][one.Robot]; old == nil || !matchesAlike(old, &one) || old.Claimed != one.Claimed || old.Turn != one.Turn {
			b.advertise(b.Config.ID, one)
			touched[one.Robot] = true
			m.Robots = append(m.Robots, one)
		}
	}
	m.Withdrawn = without(b.robots[b.Config.ID], stays)
	for _, name := range m.Withdrawn {
		b.withdraw(b.Config.ID, name)
		touched[name] = true
	}
	b.holdAll(touched, b.Config.ID)
	if slices.ContainsFunc(all, func(a api.Advertisement) bool { return a.Refused != (b.holders[a.Robot] != b.Config.ID) }) {
		b.refuse(true) // it was withdrawn meanwhile: to its source it is a new one
	}
}

// changedStates brings what has become of them up to date.
func (b *Flooded) changedStates(m *api.BulletinMessage) {
	news := b.source.RobotsSince(b.own.statesVersion)
	m.States, m.StatesVersion = news.Robots, news.Version
	if news.Whole {
		there := map[string]bool{}
		for i := range news.Robots {
			there[news.Robots[i].Robot] = true
		}
		m.Forgotten = without(b.own.states, there)
	}
	b.applyStates(b.own, m)
}
