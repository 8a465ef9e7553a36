package clipview

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPoolIsBoundedAndEndsIdleViewers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		var running atomic.Int32
		dial := func(key string) (net.Conn, error) {
			return p.Dial(t.Context(), key, func(ctx context.Context, l net.Listener) error {
				running.Add(1)
				defer running.Add(-1)
				context.AfterFunc(ctx, func() { l.Close() })
				for {
					if _, err := l.Accept(); err != nil {
						return nil
					}
				}
			})
		}
		open := func(key string) net.Conn {
			t.Helper()
			c, err := dial(key)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		after := func(d time.Duration, want int32) {
			t.Helper()
			time.Sleep(d)
			if synctest.Wait(); running.Load() != want {
				t.Fatalf("%d viewers run, want %d", running.Load(), want)
			}
		}
		var conns []net.Conn
		for i := range Max {
			conns = append(conns, open(fmt.Sprint(i)))
		}
		open("0").Close()
		after(time.Hour, Max)
		conns[0].Close()
		if _, err := dial("more"); !errors.Is(err, ErrFull) {
			t.Fatalf("a viewer between two requests was evicted: %v", err)
		}
		after(keepFor, Max)
		open("more").Close()
		after(idleFor-time.Second, Max)
		after(time.Second, Max-1)
		p.Close()
		after(0, 0)
		if _, err := dial("late"); err == nil {
			t.Error("a closed pool started a viewer")
		}
	})
}

func TestPoolReportsAViewerThatCannotStart(t *testing.T) {
	var p Pool
	defer p.Close()
	damaged := errors.New("damaged")
	for i := range 2 * Max {
		if _, err := p.Dial(t.Context(), fmt.Sprint(i), func(context.Context, net.Listener) error { return damaged }); !errors.Is(err, damaged) {
			t.Fatalf("got %v, want the viewer's error", err)
		}
	}
}
