package unsent

import (
	"testing"
	"testing/synctest"
	"time"
)

// fakeLink sends at a fixed rate, and counts the checks.
type fakeLink struct {
	bytesPerSecond int
	busyUntil      time.Time
	checks         int
}

func (l *fakeLink) hasRoom() bool {
	l.checks++
	return !time.Now().Before(l.busyUntil)
}

func (l *fakeLink) awaitRoom() error {
	time.Sleep(time.Until(l.busyUntil))
	return nil
}

func (l *fakeLink) write(p *Pacer, bytes int) {
	if !p.IsReady() {
		_ = p.Wait() // a fakeLink does not fail
	}
	if bytes == MaxPiece { // the socket option blocks a write that needs another packet
		_ = l.awaitRoom()
	}
	if now := time.Now(); l.busyUntil.Before(now) {
		l.busyUntil = now
	}
	l.busyUntil = l.busyUntil.Add(time.Duration(bytes) * time.Second / time.Duration(l.bytesPerSecond))
	p.Wrote(bytes)
}

func TestPieceSizeFollowsTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		link := &fakeLink{}
		pacer := &Pacer{probe: link, piece: idlePiece, checkedAt: time.Now()}
		for _, tt := range []struct{ bytesPerSecond, want int }{{20_000, 5000}, {10_000_000, MaxPiece}, {1000, slowPiece}} {
			link.bytesPerSecond = tt.bytesPerSecond
			for range 40 {
				link.write(pacer, pacer.PieceSize())
			}
			if got := pacer.PieceSize(); got != tt.want {
				t.Errorf("at %d bytes a second, a piece has %d bytes, want %d", tt.bytesPerSecond, got, tt.want)
			}
		}
	})
}

func TestPacerRarelyChecksALinkThatKeepsUp(t *testing.T) {
	for _, tt := range []struct{ hertz, maxChecks int }{{10, 250}, {100, 250}, {1000, 12}} {
		synctest.Test(t, func(t *testing.T) {
			link := &fakeLink{bytesPerSecond: 100_000_000}
			pacer := &Pacer{probe: link, piece: idlePiece, checkedAt: time.Now()}
			for range 4000 {
				time.Sleep(time.Second / time.Duration(tt.hertz))
				link.write(pacer, 1000)
			}
			if link.checks > tt.maxChecks {
				t.Errorf("4000 messages at %d Hz took %d checks, want at most %d", tt.hertz, link.checks, tt.maxChecks)
			}
		})
	}
}
