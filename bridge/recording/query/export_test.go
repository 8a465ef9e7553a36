package query

const MaxWaitingParts = maxWaitingParts

// PendingParts returns the number of spans that wait to be reported.
func (r *Robot) PendingParts() (count int) {
	for i := range r.unions {
		count += len(r.unions[i].parts)
	}
	return count
}
