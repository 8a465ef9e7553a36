//go:build !unix

package rig

func (b *Broker) suspend() (resume func()) {
	b.rig.Skip("this system has no SIGSTOP")
	return nil
}
