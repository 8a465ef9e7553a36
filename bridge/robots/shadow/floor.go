package shadow

import (
	"callboard/bridge/overlay/api"
	"callboard/player"
)

// floors are the times up to which the active has tested a robot's devices. A side that is
// not sound knows no more than that. Its session may be behind, so when it begins anew it
// passes over what is not above them: programs may have had it.
type floors struct {
	of    map[deviceName]*floor
	until api.Instant // nothing is passed over from then on; 0: it has not begun anew
}

// deviceName is a device as records have it.
type deviceName struct {
	interf string
	index  int
}

func nameOf(a player.Addr) deviceName { return deviceName{a.Interf.String(), int(a.Index)} }

type floor struct {
	tested float64 // time of the active's newest reading
	read   float64 // of this side's
	stands bool    // this side has read nothing newer, nor seen the time run back
}

// maxBelow bounds the passing over: only this side may have seen the time run back.
const maxBelow = 10 * settled

// maxFloors bounds the devices that the other side can name.
const maxFloors = 4096

func (f *floors) get(d deviceName) *floor {
	one := f.of[d]
	if one == nil {
		one = &floor{}
		if len(f.of) < maxFloors {
			f.of[d] = one
		}
	}
	return one
}

// raise takes the time of a reading that the active has tested.
func (f *floors) raise(d deviceName, time float64) {
	one := f.get(d)
	one.tested, one.stands = time, one.read <= time
}

// below takes the time of a reading of this side, and reports whether it is not above its
// floor.
func (f *floors) below(d deviceName, time float64) bool {
	one := f.get(d)
	one.stands = one.stands && one.read <= time && time <= one.tested
	one.read = time
	return one.stands
}

// stand reports whether anything may still be passed over.
func (f *floors) stand(now api.Instant) bool {
	for _, one := range f.of {
		if one.stands {
			return now < f.until
		}
	}
	return false
}
