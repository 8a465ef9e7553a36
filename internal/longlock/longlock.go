// Package longlock has a mutex for holders that wait for a timer or the network.
// A goroutine that waits for a sync.Mutex stops the clock of testing/synctest, so such a
// holder would never finish in simulated time.
package longlock

import "sync"

// Mutex is a lock that its waiters get in order. The zero value is unlocked.
type Mutex struct {
	once sync.Once
	held chan struct{}
}

// Lock waits until the mutex is free, and takes it.
func (m *Mutex) Lock() {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// Unlock frees the mutex, which must be locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.held:
	default:
		panic("longlock: unlock of an unlocked mutex")
	}
}
