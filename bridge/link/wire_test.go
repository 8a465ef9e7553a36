package link

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// The end of a session does not tear a piece that the neighbour is reading, and does
// not wait long for a neighbour that does not read.
func TestInterruptedWrite(t *testing.T) {
	for _, reads := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			conn := &idleTimeoutConn{Conn: here, deadline: time.Hour, ended: make(chan struct{})}
			heartbeat := piece(pieceHeartbeat, nil)
			written := make(chan error, 1)
			go func() {
				_, err := conn.Write(heartbeat)
				here.Close()
				written <- err
			}()
			synctest.Wait()
			begun := time.Now()
			close(conn.ended)
			conn.interrupt()
			synctest.Wait()
			want := os.ErrDeadlineExceeded
			if reads {
				want = nil
				io.Copy(io.Discard, there)
			}
			if err := <-written; !errors.Is(err, want) || time.Since(begun) > byeTime {
				t.Errorf("the neighbour reads: %v; the write ended with %v after %v; expected %v", reads, err, time.Since(begun), want)
			}
		})
	}
}
