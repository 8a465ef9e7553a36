package memory

import "callboard/bridge/robots/members"

// Heir is a robot that may inherit a record.
type Heir struct {
	members.Local
	IsFound bool // on a ROS bridge, whose address is that of other robots too
}

// Assign returns the entry that each heir inherits, or nil, and the entries that none does. A
// record stays with its devices, so it follows a rename. Otherwise it stays with its name.
func Assign(entries []*Entry, heirs []Heir) (inherited, left []*Entry) {
	whole := func(l members.Local) members.Local { return l }
	devices := func(l members.Local) members.Local { return members.Local{Address: l.Address, Devices: l.Devices} }
	name := func(l members.Local) members.Local { return members.Local{Robot: l.Robot} }
	inherited = make([]*Entry, len(heirs))
	for _, identify := range []func(members.Local) members.Local{whole, devices, name} {
		waiting := map[members.Local]int{}
		for i, heir := range heirs {
			id := identify(heir.Local)
			if inherited[i] == nil && (id.Robot != "" || !heir.IsFound) {
				waiting[id] = i
			}
		}
		left = nil
		for _, entry := range entries {
			if i, found := waiting[identify(entry.Record().Of)]; found && inherited[i] == nil {
				inherited[i] = entry
			} else {
				left = append(left, entry)
			}
		}
		entries = left
	}
	return inherited, left
}
