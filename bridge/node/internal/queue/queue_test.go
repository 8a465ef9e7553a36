package queue

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
)

func TestQueueKeepsOrderAndBounds(t *testing.T) {
	q := New[int](2, 4)
	for i := range 4 {
		if !Offer(q, i, 1) {
			t.Fatalf("no room for %d", i)
		}
	}
	if Offer(q, 4, 1) {
		t.Error("a full queue took a reading")
	}
	Must(q, 5)
	got := Take(q, nil)
	if len(got) != 5 || got[0] != 0 || got[3] != 3 || got[4] != 5 {
		t.Errorf("took %v", got)
	}
	if Length(q) != 0 || len(Take(q, got)) != 0 {
		t.Error("something is left")
	}
}

func TestPostWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[int](1, 10)
		if err := Post(q, t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		posted := make(chan error, 2)
		go func() { posted <- Post(q, t.Context(), 2) }()
		synctest.Wait()
		if len(posted) != 0 || Length(q) != 1 {
			t.Fatal("post did not wait")
		}
		Take(q, nil)
		if err := <-posted; err != nil || Length(q) != 1 {
			t.Errorf("post gave %v, %d wait", err, Length(q))
		}
		ctx, cancel := context.WithCancel(t.Context())
		go func() { posted <- Post(q, ctx, 3) }()
		synctest.Wait()
		cancel()
		if err := <-posted; !errors.Is(err, context.Canceled) {
			t.Errorf("a cancelled post gave %v", err)
		}
		go func() { posted <- Post(q, t.Context(), 4) }()
		synctest.Wait()
		Close(q)
		if err := <-posted; !errors.Is(err, ErrStopped) {
			t.Errorf("a closed queue gave %v", err)
		}
		if Offer(q, 5, 1) {
			t.Error("a closed queue took a reading")
		}
	})
}

// TestQueueBytes: readings that many subscriptions match wait in bounded memory,
// whatever their number; who can wait does so in time.
func TestQueueBytes(t *testing.T) {
	q := New[int](2, 1000)
	q.MaxBytes = 100
	if !Offer(q, 1, 500) || Offer(q, 2, 1) {
		t.Error("expected one that is too large by itself to be taken, and nothing beside it")
	}
	Take(q, nil)
	for i, bytes := range []int{20, 5, 75, 1} {
		if full := Full(q) != nil; full != (i > 1) {
			t.Errorf("before reading %d: who can wait is to wait: %v", i, full)
		}
		if taken := Offer(q, i, bytes); taken != (i < 3) {
			t.Errorf("reading %d of %d bytes was taken: %v", i, bytes, taken)
		}
	}
}

// Bodies wait for room by their bytes; what has none goes by.
func TestQueueOfBodies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[int](10, 10)
		for _, bytes := range []int{maxBodies, 0} {
			if err := PostBody(q, t.Context(), bytes, bytes); err != nil {
				t.Fatal(err)
			}
		}
		go PostBody(q, t.Context(), 1, 1)
		for _, want := range []int{2, 1} {
			if synctest.Wait(); len(Take(q, nil)) != want {
				t.Errorf("expected %d to wait", want)
			}
		}
	})
}
