package overlaytest

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// A Crowded schedule runs in slots of a tenth of a period. In each, a way sends slotBytes, which
// is about half of what the source's readings need.
const (
	crowdedSlots    = 20
	readingsPerSlot = 40
	slotBytes       = 1 << 10
	alarmEvery      = 97 // readings
)

// runCrowded is the body of a Crowded schedule. On each link, a light client's alarm waits for
// one turn of each other lane at most. No client hears that the robot is away before it has had its readings.
func (s *schedule) runCrowded() {
	s.settle()
	source := pick(s.choice, s.sources)
	if !s.appeared[source] {
		s.appear(source)
	}
	light := s.clients[0]
	light.attach(s.choice.Intn(len(s.brokers)))
	light.subscribe("a", alarmEvery, protocol.KeepAll, protocol.TriggerEvery)
	heavy := s.addHeavyClients()
	s.pass(1)
	for _, w := range s.ways {
		w.congest(64, slotBytes)
	}

	const otherLanes = 3 // of rosters, the registry and the light client
	hops := len(s.path(source, light.at)) - 1
	maxDelay := hops * (len(heavy) + otherLanes)
	slot := 0
	alarmSlots := map[int]int{} // of the alarms that are still to arrive, by reading
	light.told = func(m *api.Notify) {
		delete(alarmSlots, int(m.Reading.Time))
		if slot > crowdedSlots/2 && hops > 0 {
			s.marks["alarms beside a backlog"]++
		}
	}
	for ; slot <= 2*crowdedSlots || len(alarmSlots) > 0; slot++ {
		for i := 0; slot < crowdedSlots && i < readingsPerSlot; i++ {
			s.publish(source)
			if s.reading%alarmEvery == 0 {
				alarmSlots[s.reading] = slot
			}
		}
		if slot == crowdedSlots {
			s.robotState(source, protocol.RobotAway)
		}
		s.runSlot(slot)
		for reading, since := range alarmSlots {
			if slot-since > maxDelay {
				failf("%s: alarm %d has not crossed %d links in %d slots", light.name, reading, hops, maxDelay)
			}
		}
	}
	s.settle()
	for _, p := range s.clients {
		p.told = nil
	}
	s.robotState(source, protocol.RobotUp)
	light.update("a", 1) // the finale has only a few readings
}

func (s *schedule) addHeavyClients() (heavy []*client) {
	for i := range 1 + s.choice.Intn(4) {
		p := newClient(s.cluster, fmt.Sprintf("lab\x00heavy%d", i))
		p.lists = true
		p.reports = true
		p.told = func(m *api.Notify) {
			if p.processed.away[m.Reading.Robot] {
				failf("%s: %s #%d comes while its robot is away", p.name, m.Source, m.Seq)
			}
		}
		s.clients = append(s.clients, p)
		p.attach(s.choice.Intn(len(s.brokers)))
		p.subscribe("a", 1+s.choice.Intn(2), pick(s.choice, []string{protocol.KeepAll, protocol.KeepLatest}), protocol.TriggerEvery)
		heavy = append(heavy, p)
	}
	return heavy
}

// runSlot lets each way send one round, and all clients read.
func (s *schedule) runSlot(slot int) {
	s.seeAll()
	for _, w := range slices.Clone(s.busy()) {
		s.deliver(w)
	}
	for _, p := range s.clients {
		for p.due() {
			p.process()
		}
	}
	if slot%10 == 9 {
		s.now += second
		s.tickAll()
	}
}
