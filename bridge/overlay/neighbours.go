package overlay

// A subscription that compares robots depends on robots that it does not select. Its client
// therefore follows every broker that reads a position, and gets the events of all robots.

// neighboursWant finds those brokers in the registry. No subscription has its empty id.
var neighboursWant = Want{Needs: [][]string{{"position2d", "position3d"}}}

// hasNeighbour reports whether a subscription of the set may count the robot as a neighbour.
func (s *set) hasNeighbour(r *robot) bool {
	return s.comparing > 0 && r.mayMatch(subOf(&neighboursWant))
}
