package view

import "math"

// maxFingerprinted is the size in bytes of the largest topic message that has a fingerprint.
const maxFingerprinted = 64

// Fingerprint returns a hash of the values of a reading that may be a switch: a bumper, digital
// inputs, a custom reading or a short topic message. It reports false for other readings.
func (a *Arrival) Fingerprint() (hash uint64, ok bool) { return fingerprintOf(a.View) }

// noteValue shows a device's latest reading to its input.
func (v *device) noteValue() {
	if !v.input.WantsValue() {
		return
	}
	if hash, ok := fingerprintOf(v.latest); ok {
		v.input.TakeValue(hash)
	}
}

func fingerprintOf(reading View) (hash uint64, ok bool) {
	const prime = 1099511628211
	mix := func(value uint64) { hash = (hash ^ hash>>32 ^ value) * prime }
	switch v := reading.(type) {
	case *Bumper:
		for _, state := range v.Bumpers {
			mix(uint64(state))
		}
	case *DIO:
		mix(uint64(v.Bits))
	case *Custom:
		for _, f := range v.fields {
			mix(math.Float64bits(f.Number))
			for _, r := range f.Text {
				mix(uint64(r))
			}
		}
	case *Topic:
		if len(v.data) > maxFingerprinted {
			return 0, false
		}
		for _, b := range v.data {
			mix(uint64(b))
		}
	default:
		return 0, false
	}
	return hash, true
}
