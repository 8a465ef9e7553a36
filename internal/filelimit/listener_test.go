package filelimit

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// scarce accepts a number of connections, and then fails as Linux does, whether one waits or not.
type scarce struct {
	net.Listener
	files int
}

func (s *scarce) Addr() net.Addr { return &net.TCPAddr{} }

func (s *scarce) Accept() (net.Conn, error) {
	if s.files == 0 {
		return nil, &net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", syscall.EMFILE)}
	}
	s.files--
	return &net.TCPConn{}, nil
}

func TestOnlyTheNewestConnectionDelaysAnEviction(t *testing.T) {
	for isAtRisk, want := range map[bool]time.Duration{true: grace, false: 0} {
		synctest.Test(t, func(t *testing.T) {
			l := &Listener{Listener: &scarce{files: 1}, Log: slog.New(slog.DiscardHandler), IsNewestAtRisk: func() bool { return isAtRisk }}
			if _, err := l.Accept(); err != nil {
				t.Fatal(err)
			}
			begun := time.Now()
			if _, err := l.Accept(); !errors.Is(err, syscall.EMFILE) || time.Since(begun) != want {
				t.Errorf("at risk %t: got %v after %v, want EMFILE after %v", isAtRisk, err, time.Since(begun), want)
			}
		})
	}
}

func TestLogNamesTheLimitOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		l := &Listener{Listener: &scarce{}, Log: slog.New(slog.NewTextHandler(&log, nil))}
		for range 90 {
			_, _ = l.Accept() // it always fails
			time.Sleep(time.Second)
		}
		if strings.Count(log.String(), "limit on open files ("+processLimit()+")") != 2 {
			t.Errorf("the log is:\n%s", &log)
		}
	})
}
