package client

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

func TestExpiredCommandIsNotWritten(t *testing.T) {
	near, far := net.Pipe()
	w := newWriter(near, time.Minute)
	ctx, cancel := context.WithCancel(t.Context())
	dropped, kept := make(chan error, 1), make(chan error, 1)
	if err := errors.Join(w.send([]byte("a"), true), w.command(ctx, []byte("old"), dropped), w.command(t.Context(), []byte("b"), kept)); err != nil {
		t.Fatal(err)
	}
	cancel()
	go w.run()
	go func() { w.finish(time.Minute); _ = near.Close() }()
	if got, _ := io.ReadAll(far); string(got) != "ab" || <-dropped == nil || <-kept != nil {
		t.Errorf("wrote %q, expected \"ab\" and an error for the expired command only", got)
	}
}
