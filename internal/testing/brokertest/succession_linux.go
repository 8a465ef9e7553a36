package brokertest

import (
	"callboard/internal/testing/rig"

	"golang.org/x/sys/unix"
)

// LimitFiles makes every write of a process to its files fail, as on a full disk, until
// free is called.
func (s *Succession) LimitFiles(p *rig.Broker) (free func()) {
	var old unix.Rlimit
	s.Must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, nil, &old))
	s.Must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, &unix.Rlimit{Max: old.Max}, nil))
	return func() { s.Must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, &old, nil)) }
}
