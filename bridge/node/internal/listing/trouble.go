package listing

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/robots/backlog"
)

// Trouble is what keeps a broker from working properly. It is known without the event loop.
type Trouble struct {
	Behind    *backlog.Status `json:"behind,omitempty"`     // while inputs wait for it, and for a while after
	DiskError string          `json:"disk_error,omitempty"` // why it cannot write to its data directory
}

// IsBehind reports whether inputs wait for the broker now.
func (t Trouble) IsBehind() bool { return t.Behind != nil && t.Behind.Seconds > 0 }

func (l *Lists) trouble() Trouble {
	t := Trouble{Behind: backlog.StatusOf(l.Robots)}
	if l.DiskOutage == nil {
		return t
	}
	if err := l.DiskOutage(); err != nil {
		t.DiskError = err.Error()
	}
	return t
}

var errBehind = errors.New("it is too far behind to answer")

// untilBehind returns a context that ends with errBehind if the broker is behind after the time that others get for a list.
func (l *Lists) untilBehind(ctx context.Context) (context.Context, context.CancelFunc) {
	within, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(peers.ListTime, func() {
		if l.trouble().IsBehind() {
			cancel(errBehind)
		}
	})
	return within, func() {
		timer.Stop()
		cancel(nil)
	}
}

// listWithoutLoop lists this broker and its neighbours when its event loop does not answer.
func (l *Lists) listWithoutLoop() []any {
	own := OtherBroker{ID: string(l.Network.ID), URL: l.URL, Links: []string{}, Here: true, Error: errBehind.Error(), Trouble: l.trouble()}
	var others []any
	for _, neighbour := range l.neighbours() {
		if neighbour.Up {
			own.Links = append(own.Links, neighbour.ID)
		}
		others = append(others, OtherBroker{ID: neighbour.ID, Links: []string{}, Error: "it was not asked, because " + own.ID + " is behind"})
	}
	return append([]any{own}, others...)
}
