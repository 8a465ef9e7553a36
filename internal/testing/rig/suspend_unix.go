//go:build unix

package rig

import "syscall"

func (b *Broker) suspend() (resume func()) {
	b.rig.Must(b.Signal(syscall.SIGSTOP))
	return func() { b.rig.Must(b.Signal(syscall.SIGCONT)) }
}
