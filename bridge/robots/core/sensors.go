package core

import "callboard/subscribe"

// OwnView returns the rules' session if it shares no view with the clients, as on a standby.
// Otherwise it returns nil.
func (r *Robot) OwnView() *subscribe.Session {
	if r.config.Clients != nil {
		return nil
	}
	return r.session
}
