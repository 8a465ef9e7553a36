package gateway

import (
	"errors"
	"sync"
	"time"
)

const (
	// readPatience is how long a program that takes no match or reading can hold up a replay. The server
	// waits as long for a blocked socket.
	readPatience = time.Minute
	// maxUnread is how many matches are kept for such a program.
	maxUnread = 10_000
)

var (
	errNotReading   = errors.New("the program is not reading")
	errDisconnected = errors.New("the program disconnected before it read them")
)

// backlog counts the matches that wait in the server for one program, and those that were lost.
// It has its own lock, because the server calls remove while it holds the connection's.
type backlog struct {
	mu         sync.Mutex
	unread     int
	progressAt time.Time      // when a match last left, or the first began to wait
	lost       map[string]int // by reason, since takeLosses
}

// add counts a new match. It reports false if there is no room for it.
func (b *backlog) add() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unread >= maxUnread && time.Since(b.progressAt) >= readPatience {
		b.countLoss(errNotReading, 1)
		return false
	}
	if b.unread == 0 {
		b.progressAt = time.Now()
	}
	b.unread++
	return true
}

// remove counts a match that was sent, or was dropped because of err.
func (b *backlog) remove(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unread--
	if err != nil {
		b.countLoss(err, 1)
		return
	}
	b.progressAt = time.Now()
}

// abandon counts all unread matches as lost.
func (b *backlog) abandon() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unread > 0 {
		b.countLoss(errDisconnected, b.unread)
	}
}

// holdsBroker reports whether the broker should wait for the program to read.
func (b *backlog) holdsBroker() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.unread > 0 && time.Since(b.progressAt) < readPatience
}

// addLoss counts matches that never reached the gateway.
func (b *backlog) addLoss(reason error, count int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.countLoss(reason, count)
}

// countLoss is called with mu held.
func (b *backlog) countLoss(reason error, count int) {
	if b.lost == nil {
		b.lost = map[string]int{}
	}
	b.lost[reason.Error()] += count
}

func (b *backlog) takeLosses() map[string]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	lost := b.lost
	b.lost = nil
	return lost
}
