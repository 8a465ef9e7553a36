package fault

import (
	"reflect"
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// Injector applies faults to one device. Faults that overlap act in the order invalid, freeze,
// lag, drop: the first two are the sensor's, and the others its link's.
type Injector struct {
	faults  []Fault
	last    []player.Reading   // the latest update before a freeze
	backlog [][]player.Reading // updates, oldest first
	waited  bool               // lag delivered nothing at the previous update
}

// NewInjector returns an injector of faults. It ignores their patterns.
func NewInjector(faults []Fault) *Injector { return &Injector{faults: faults} }

// Apply takes the messages of one update of the device, such as a scan and its intensities, at
// a time in s. It returns the messages to deliver at that time, which the caller must not
// modify. It neither keeps nor changes update.
func (in *Injector) Apply(now float64, update []player.Reading) ([]player.Reading, error) {
	update, err := clone(update)
	if err != nil {
		return nil, err
	}
	if in.active(Invalid, now) {
		for _, message := range update {
			invalidate(message.Payload)
		}
	}
	if !in.active(Freeze, now) || in.last == nil {
		in.last = update
	}
	in.backlog = append(in.backlog, in.last)
	due := in.takeDue(now)
	if in.active(Drop, now) {
		return nil, nil
	}
	return due, nil
}

func (in *Injector) takeDue(now float64) []player.Reading {
	lagging := in.active(Lag, now)
	in.waited = lagging && !in.waited
	if in.waited {
		return nil
	}
	count := len(in.backlog)
	if lagging {
		count = 1
	}
	due := slices.Concat(in.backlog[:count]...)
	clear(in.backlog[:count])
	in.backlog = in.backlog[count:]
	return due
}

func (in *Injector) active(kind Kind, now float64) bool {
	return slices.ContainsFunc(in.faults, func(f Fault) bool { return f.Kind == kind && f.ActiveAt(now) })
}

// clone copies messages and their payloads.
func clone(update []player.Reading) ([]player.Reading, error) {
	copies := slices.Clone(update)
	for i, message := range update {
		body, err := iface.Append(nil, message.Payload)
		if err != nil {
			return nil, err
		}
		copies[i].Body = nil
		copies[i].Payload = reflect.New(reflect.TypeOf(message.Payload).Elem()).Interface()
		if err := iface.Decode(body, copies[i].Payload); err != nil {
			return nil, err
		}
	}
	return copies, nil
}
