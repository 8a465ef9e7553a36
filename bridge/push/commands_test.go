package push

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// runStalled queues commands after one that stalls, and numbers them from 1. It returns the numbers
// of those that ran. Each fails, and must get the error of the next one that ran.
func runStalled(t *testing.T, commands []protocol.Command, tickets map[uint64]expiry.Ticket) (ran []uint64) {
	t.Helper()
	s := &session{server: &Server{}}
	resume := make(chan struct{})
	s.lanes.add(t.Context(), "r0", &job{run: func(context.Context) { <-resume }})
	time.Sleep(maxRunTime)
	var failure error
	answered := 0
	answer := func(_ any, err error) {
		answered++
		if err == nil || err != failure {
			t.Errorf("got the answer %v, want %v", err, failure)
		}
	}
	for i, m := range commands {
		number := uint64(i + 1)
		ticket := tickets[number]
		ticket.Position.Number = number
		m.Robot = "r0"
		queued := commandJob(sender.Sender{}, m, &ticket)
		queued.skip = answer
		err := s.enqueue(t.Context(), "r0", queued, answer, func(context.Context) (any, error) {
			ran = append(ran, number)
			failure = errors.New("the robot is away")
			return nil, failure
		})
		if err != nil {
			t.Errorf("command %d: %v", number, err)
		}
	}
	close(resume)
	s.lanes.wait()
	if answered != len(commands) || s.lanes.pending != 0 || s.lanes.merged != 0 {
		t.Errorf("%d of %d answered, %d pending, %d merged", answered, len(commands), s.lanes.pending, s.lanes.merged)
	}
	return ran
}

func TestRepeatedStopsAreMerged(t *testing.T) {
	stop := protocol.Command{Name: "stop"}
	keyedStop := protocol.Command{Name: "stop", Key: "k"}
	step := protocol.Command{Name: "step"}
	cases := map[string]struct {
		commands []protocol.Command
		tickets  map[uint64]expiry.Ticket
		wantRan  []uint64
	}{
		"identical":               {[]protocol.Command{stop, {Name: "stop", ID: "a", Issued: 1}, stop}, nil, []uint64{3}},
		"with a key":              {[]protocol.Command{keyedStop, keyedStop, stop}, nil, []uint64{1, 2, 3}},
		"with another ttl":        {[]protocol.Command{stop, {Name: "stop", TTL: 1}}, nil, []uint64{1, 2}},
		"of another device":       {[]protocol.Command{stop, {Name: "stop", Index: new(1)}}, nil, []uint64{1, 2}},
		"around other commands":   {[]protocol.Command{stop, step, step, stop}, nil, []uint64{1, 2, 3, 4}},
		"around a hold":           {[]protocol.Command{stop, stop}, map[uint64]expiry.Ticket{2: {After: expiry.Predecessors{"r*": 1}}}, []uint64{1, 2}},
		"issued in another order": {[]protocol.Command{stop, stop}, map[uint64]expiry.Ticket{1: {Issued: time.Unix(1, 0)}}, []uint64{1, 2}},
		"beyond the bound":        {slices.Repeat([]protocol.Command{stop}, maxMerged+2), nil, []uint64{maxMerged + 1, maxMerged + 2}},
	}
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if ran := runStalled(t, tt.commands, tt.tickets); !slices.Equal(ran, tt.wantRan) {
					t.Errorf("the commands %v ran, want %v", ran, tt.wantRan)
				}
			})
		})
	}
}
