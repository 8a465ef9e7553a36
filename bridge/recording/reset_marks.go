package recording

// resetMarks has what the marks of a recording say about each epoch.
type resetMarks map[epochOf]resetMark

type resetMark struct {
	isByReset bool   // a reset has opened the epoch
	number    uint32 // its first Annotation.Trial other than 0
}

// take takes the latest epoch of a world.
func (m resetMarks) take(world string, latest *worldEpoch) {
	epoch := epochOf{world, latest.number}
	if latest.mark != 0 && m[epoch].number == 0 {
		m[epoch] = resetMark{latest.isByReset, latest.mark}
	}
}
