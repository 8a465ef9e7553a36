package commands

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/subscribe/protocol"
)

// In any order of arrival over three connections, exactly the overtaken commands are dropped.
func TestOvertakenCommandsAreDropped(t *testing.T) {
	for seed := range uint64(200) {
		var o order
		newest := map[string]int{}
		r := rand.New(rand.NewPCG(seed, 0))
		for _, i := range r.Perm(12) {
			robot, stream := strconv.Itoa(r.IntN(2)), strconv.Itoa(r.IntN(2))
			position := expiry.Position{Stream: stream, Attachment: uint64(i / 4), Connection: strconv.Itoa(i / 4), Number: uint64(i % 4)}
			_, err := o.run(t.Context(), &envelope{Command: protocol.Command{Robot: robot}, Ticket: expiry.Ticket{Position: position}}, succeed)
			if (err != nil) != (i < newest[robot+stream]) {
				t.Fatalf("seed %d: command %d after %d: %v", seed, i, newest[robot+stream], err)
			}
			if err == nil {
				newest[robot+stream] = i
			}
		}
	}
}

func succeed(context.Context) (any, error) { return nil, nil }

// numbered returns a command for r0 that follows a pending one for a pattern.
func numbered(name string, number uint64) *envelope {
	position := expiry.Position{Stream: "s", Connection: "c", Number: number}
	return &envelope{Command: protocol.Command{Robot: "r0", Name: name}, Ticket: expiry.Ticket{Position: position, After: expiry.Predecessors{"r*": number - 1, "x*": 99}}}
}

func TestCommandsWaitForPredecessors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := []string{"velocity", "stop", "hold", "release", "goto"}
		for seed := range uint64(50) {
			var o order
			var got []string
			for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(want)) {
				go o.run(t.Context(), numbered(want[i], uint64(i+1)), func(context.Context) (any, error) {
					got = append(got, want[i])
					return nil, nil
				})
				synctest.Wait()
			}
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d: ran %v", seed, got)
			}
		}
	})
}

func TestOnlyReleaseAndTakeOvertakeAHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for later, applies := range map[string]bool{"velocity": true, "stop": true, "release": false, "take": false} {
			var o order
			if _, err := o.run(t.Context(), numbered(later, 2), succeed); err != nil {
				t.Fatal(err)
			}
			if _, err := o.run(t.Context(), numbered("hold", 1), succeed); (err == nil) != applies {
				t.Errorf("a hold that %s overtook: %v", later, err)
			}
		}
	})
}

func TestHoldInterruptsAStuckCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o order
		stuck := make(chan error)
		go func() {
			_, err := o.run(t.Context(), numbered("goto", 1), func(ctx context.Context) (any, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			})
			stuck <- err
		}()
		synctest.Wait()
		began := time.Now()
		if _, err := o.run(t.Context(), numbered("hold", 9), succeed); err != nil || time.Since(began) != 100*time.Millisecond {
			t.Errorf("the hold ended after %v with %v", time.Since(began), err)
		}
		if err := <-stuck; !strings.Contains(err.Error(), "a hold of the same client") {
			t.Errorf("the goto ended with %v", err)
		}
	})
}

func TestStopInterruptsAStuckVelocityWithoutKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for key, want := range map[string]time.Duration{"": 100 * time.Millisecond, "k": time.Second} {
			var o order
			velocity := numbered("velocity", 1)
			velocity.Key = key
			go o.run(t.Context(), velocity, func(ctx context.Context) (any, error) {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				<-ctx.Done()
				return nil, ctx.Err()
			})
			synctest.Wait()
			began := time.Now()
			if _, err := o.run(t.Context(), numbered("stop", 2), succeed); err != nil || time.Since(began) != want {
				t.Errorf("with the key %q, the stop ended after %v with %v; want %v", key, time.Since(began), err, want)
			}
		}
	})
}
