package proximity

// queueHead finds the first of the robots on which a condition holds.
//
// Tickets order the robots that have one. Times decide only whether a robot without a ticket is
// ahead of them all, so a broker that knows no tickets comes to the same answer for its own robots.
type queueHead struct {
	earliest          string
	since             int64 // µs on the frame's clock
	earliestHasTicket bool

	lowest string
	ticket int64
}

// add takes the robots in the order of their names.
func (q *queueHead) add(m *Member, v *Value) {
	if since := v.Since + m.Offset; q.earliest == "" || since < q.since {
		q.earliest = m.Robot
		q.since = since
		q.earliestHasTicket = v.Ticket != 0
	}
	if v.Ticket != 0 && (q.lowest == "" || v.Ticket < q.ticket) {
		q.lowest = m.Robot
		q.ticket = v.Ticket
	}
}

func (q *queueHead) first() string {
	if q.earliestHasTicket {
		return q.lowest
	}
	return q.earliest
}
