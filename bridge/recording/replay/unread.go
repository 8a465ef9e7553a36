package replay

import (
	"log/slog"
	"slices"

	"callboard/internal/sorting"
)

// unreadRobots returns the sorted names of the robots that no client has read.
func (r *Replay) unreadRobots() []string {
	played := map[string]bool{}
	unread := map[string]bool{}
	for _, d := range r.devices {
		played[d.name] = played[d.name] || d.played
		unread[d.name] = true
	}
	for _, d := range r.devices {
		awaited := !played[d.name] && d.everOpen.Load()
		if d.read || awaited {
			delete(unread, d.name)
		}
	}
	return sorting.Keys(unread)
}

// reportUnread warns about the robots that nobody has read, unless the last warning named the same.
func (r *Replay) reportUnread() {
	unread := r.unreadRobots()
	if len(unread) > 0 && !slices.Equal(unread, r.reportedUnread) {
		r.log.Warn("nobody read these robots of the replay", slog.Any("robots", unread))
	}
	r.reportedUnread = unread
}
