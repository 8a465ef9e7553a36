package query

// Warnings returns the likely mistakes in Config.Subscriptions[i], such as an
// angle in the wrong unit.
func (q *Query) Warnings(i int) []string { return q.subs[i].Warnings() }
