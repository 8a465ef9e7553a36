package simdriver

import (
	"math"
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"
)

// Filter takes the messages of one update of a device, at a simulated time in s, and returns
// the messages to deliver instead. They have no Device, and are valid until the next update.
type Filter func(now float64, update []player.Reading) []player.Reading

// source identifies what a device shows, whichever port and address it is served at.
type source struct {
	model   *sim.Model
	interf  player.Interface // ranger for its twins
	standIn *standIn         // nil for a ranger
}

func (b *binding) source() source {
	if isTwin(b.addr.Interf) || b.addr.Interf == player.InterfaceRanger {
		return source{model: b.model, interf: player.InterfaceRanger}
	}
	return source{model: b.model, interf: b.addr.Interf, standIn: b.standIn}
}

// Addresses returns the addresses of one of a robot's Devices: its own, and for a ranger that
// of its laser or sonar twin.
func (s *Stepper) Addresses(robot int, device player.Addr) []player.Addr {
	b := s.ports[robot].driver.bindings[addressOf(device)]
	all := []player.Addr{b.addr}
	if interf, ok := twin(b.model.Spec()); ok && device.Interf == player.InterfaceRanger {
		twins := parts(s.simulation.robots[s.Robots()[robot]], interf)
		all = append(all, player.Addr{Interf: interf, Index: uint16(slices.Index(twins, b.model))})
	}
	return all
}

// Filter filters the readings of one of a robot's Devices, and of every device of Serve that
// shows the same sensor. Wandering robots and avoiders steer by the filtered scans. newFilter is
// called once for each of these readers. Call Filter before Serve and Step.
func (s *Stepper) Filter(robot int, device player.Addr, newFilter func() Filter) {
	simulation := s.simulation
	if simulation.filters == nil {
		simulation.filters = map[source]func() Filter{}
		simulation.filteredScans = map[*sim.Model][]filteredScan{}
	}
	b := s.ports[robot].driver.bindings[addressOf(device)]
	b.filter = newFilter()
	simulation.filters[b.source()] = newFilter
	if device.Interf != player.InterfaceRanger {
		return
	}
	var scans []filteredScan
	for i, sensor := range b.model.Ranger().Sensors() {
		ranges := slices.Repeat([]float64{math.Inf(1)}, sensor.Samples)
		scans = append(scans, filteredScan{filter: newFilter(), ranges: ranges})
		if simulation.wanderers != nil {
			simulation.wanderers.UseRanges(b.model, i, ranges)
		}
	}
	simulation.filteredScans[b.model] = scans
}

// send publishes a message of the device's update, or holds it for the filter.
func (b *binding) send(subtype uint8, now float64, payload any) {
	if b.filter == nil {
		b.pub.Publish(b.addr, subtype, now, payload)
		return
	}
	b.update = append(b.update, player.Reading{Subtype: subtype, Time: now, Payload: payload})
}

// publishUpdate publishes the model's update through the device's filter, if it has one.
func (b *binding) publishUpdate(now float64) {
	b.endpoint.publish(now)
	if len(b.update) == 0 {
		return
	}
	for _, message := range b.filter(now, b.update) {
		b.pub.Publish(b.addr, message.Subtype, message.Time, message.Payload)
	}
	b.update = b.update[:0]
}

// filteredScan is the latest scan of one sensor that its filter has delivered.
type filteredScan struct {
	filter Filter
	ranges []float64 // infinite where the range is unknown
}

// filterScans updates the filtered scans after a step.
func (s *Simulation) filterScans(now float64) {
	if len(s.filteredScans) == 0 {
		return
	}
	for _, model := range s.world.Updated() {
		for sensor, scan := range s.filteredScans[model] {
			scan.take(now, model.Ranger().Ranges(sensor))
		}
	}
}

func (scan filteredScan) take(now float64, ranges []float64) {
	update := []player.Reading{{Subtype: iface.DataRangerRange, Time: now, Payload: &iface.RangerDataRange{Ranges: ranges}}}
	for _, message := range scan.filter(now, update) {
		if delivered, ok := message.Payload.(*iface.RangerDataRange); ok {
			copy(scan.ranges, delivered.Ranges)
		}
	}
	for i, r := range scan.ranges {
		if math.IsNaN(r) {
			scan.ranges[i] = math.Inf(1)
		}
	}
}

// sensedRanges returns the ranges that an avoider gets from a sensor.
func (s *Simulation) sensedRanges(ranger *sim.Model, sensor int) []float64 {
	if scans := s.filteredScans[ranger]; scans != nil {
		return scans[sensor].ranges
	}
	return ranger.Ranger().Ranges(sensor)
}
