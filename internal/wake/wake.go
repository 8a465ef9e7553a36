// Package wake notifies a goroutine of new work without waiting for it.
package wake

// Signal sends on a channel unless that would block. With a capacity of one, the receiver
// wakes once for all the signals that came while it was busy.
func Signal(pending chan<- struct{}) {
	select {
	case pending <- struct{}{}:
	default:
	}
}
