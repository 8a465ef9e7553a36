package playercfg

// PortRange returns the lowest and the highest TCP port on which the file provides
// a device. Both are 0 if no port is known.
func (f *File) PortRange() (first, last int) {
	for _, d := range f.Drivers {
		for _, a := range d.Provides {
			if a.Port != 0 && (first == 0 || a.Port < first) {
				first = a.Port
			}
			last = max(last, a.Port)
		}
	}
	return first, last
}
