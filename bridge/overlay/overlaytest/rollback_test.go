package overlaytest

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
)

// backupScript is a script with two more commands: backup copies b1's store, and restore restarts b1 from the copy.
type backupScript struct {
	script
	steps int // stored at the backup
}

func (s *backupScript) play(t *testing.T, commands string) {
	t.Helper()
	err := holds(func() {
		for command := range strings.SplitSeq(commands, ", ") {
			switch command {
			case "backup":
				s.steps = len(s.brokers[0].stored)
			case "restore":
				s.kill(0, []string{"back", strconv.Itoa(len(s.brokers[0].stored) - s.steps)})
			default:
				s.do(t, nil, strings.Fields(command))
			}
		}
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, &s.out)
	}
}

// A rollback ends the sequences of three clients. Whatever follows, they never return to them.
func TestRollbackEndsSequenceForGood(t *testing.T) {
	for _, c := range []struct {
		name     string
		commands string
		ends     int
	}{
		{"each client gets one gap", "attach local b1", 3},
		{"another client advances the stamp first", "heal b1 b2, period, restore, attach local b1", 5},
		{"and the source restarts", "heal b1 b2, period, restore, attach local b1, settle, kill b1", 5},
		{"the second backup has the advanced stamp", "attach local b1, backup, heal b1 b2, period, restore, attach local b1", 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			var s backupScript
			s.play(t, "network 2 b1, attach local b1, attach c b2, attach d b2, subscribe local a 1, subscribe c a 1, subscribe d a 1, settle")
			s.play(t, "publish b1 2, settle, period, backup, publish b1 2, settle, restore")
			s.play(t, c.commands)
			s.play(t, "heal b1 b2, period, period, publish b1 1, settle")
			for _, name := range []string{"c", "d"} {
				p := s.client(name)
				if words := p.words(); len(words) != 1 || p.nums[words[0]] != 1 {
					t.Errorf("%s has %v, want one new sequence with one notification", name, p.nums)
				}
			}
			if s.marks["ends"] != c.ends {
				t.Errorf("%d sequences ended, want %d\n%s", s.marks["ends"], c.ends, &s.out)
			}
		})
	}
}

// The source hears a Recall before the subscribe of a client without cursors.
func TestRollbackIsNotHiddenBySnapshot(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b1")
	p := s.client("c")
	p.reports = false
	s.play(t, "attach c b1, subscribe c a 1, settle, publish b1 1, settle, backup, publish b1 2, settle, restore, publish b1 4")
	s.play(t, "attach c b2, changes c b 1, tick, heal b1 b2")
	s.recallFirst(p)
	s.play(t, "settle, period, period")
	if s.marks["ends"] != 1 {
		t.Errorf("%d sequences ended, want 1\n%s", s.marks["ends"], &s.out)
	}
}

// recallFirst gives b1 a Recall from b2 ahead of the frames in flight, as a faster path would.
func (s *backupScript) recallFirst(p *client) {
	recall := &api.RoutedMessage{From: "b2", To: "b1", Body: &api.Recall{Key: p.key(p.words()[0])}}
	s.step(0, &api.FrameReceived{Neighbour: "b2", Session: s.session, Messages: []api.Message{recall}})
}

// The snapshot of a sequence without numbers takes a shortcut, and arrives after the first notification.
func TestEmptySnapshotCausesNoRenewal(t *testing.T) {
	var s backupScript
	s.play(t, "network 3 b1 +b1-b3, cut b1 b3, settle, attach c b3, changes c a 1, settle, heal b1 b3, settle")
	s.play(t, "roam c b3")
	for question := s.between[[2]int{2, 0}]; question.busy(); {
		s.deliver(question)
	}
	s.play(t, "publish b1 1, carry b1 b2 1, carry b2 b3 1, settle, period")
	if renewals := s.stats().Renewals; renewals != 0 || s.marks["changes"] != 1 {
		t.Errorf("%d renewals and %d states, want 0 and 1\n%s", renewals, s.marks["changes"], &s.out)
	}
}

// An edge's unsubscribe ends a revived key, and another rollback undoes that too.
func TestRollbackAfterEdgeEndedKey(t *testing.T) {
	untilTombstoneExpires := strings.Repeat("period, ", 12)
	for name, rollback := range map[string]string{
		"the edge has a tombstone":  "restore, heal b1 b2, " + untilTombstoneExpires,
		"the tombstone has expired": untilTombstoneExpires + "restore, heal b1 b2, period, period, ",
	} {
		t.Run(name, func(t *testing.T) {
			var s backupScript
			s.play(t, "network 2 b1 every, attach local b1, attach c b2, subscribe local a 1, subscribe c a 1, settle")
			s.play(t, "publish b1 2, settle, period, backup, publish b1 2, settle, restore")
			s.play(t, "roam c b1, settle, restore, attach local b1, settle, backup")
			s.play(t, "heal b1 b2, attach c b2, settle")
			s.play(t, rollback+"publish b1 1, settle")
			p := s.client("c")
			if words := p.words(); len(words) != 1 || p.nums[words[0]] != 1 {
				t.Errorf("the client has %v, want one new sequence with one notification", p.nums)
			}
		})
	}
}

// The backup is older than a key whose notifications all wait at the edge. The first renewal must
// end that key, or the next match would get a used number and be lost.
func TestRollbackIsRevealedByUnprocessedNumbers(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b1 every, backup, attach c b2, subscribe c a 1, settle, detach c, publish b1 2, settle")
	s.play(t, "restore, heal b1 b2, settle, publish b1 1, settle, attach c b2, settle, period, period")
	if s.marks["notified"] != 3 || s.marks["ends"] != 1 {
		t.Errorf("%d notifications and %d ended sequences, want 3 and 1\n%s", s.marks["notified"], s.marks["ends"], &s.out)
	}
}

// A cut-off edge names a key with the source's present stamp, but the session's older key continues.
// The client must learn that the named key will not begin.
func TestNamedKeyThatNeverBegins(t *testing.T) {
	var s backupScript
	s.play(t, "network 3 b1 +b1-b3 every, attach c b2, settle, subscribe c a 3, detach c, attach local b1, subscribe local a 1, settle")
	s.play(t, "backup, publish b1 2, settle, restore, cut b2 b3, attach local b1, heal b1 b3, settle, period")
	s.play(t, "cut b1 b3, attach c b3, settle, roam c b3, settle, roam c b1, settle, publish b1 1, settle")
	p := s.client("c")
	if words := p.words(); len(words) != 1 || p.nums[words[0]] == 0 {
		t.Errorf("the client has %v, want only the sequence that continues", p.nums)
	}
}

// An edge comes back with a store from before a subscription, and its first renewal is lost.
// The source must keep the subscription and what it has matched.
func TestRestoredEdgeKeepsNewerSubscription(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b2 every, attach c b1, subscribe c a 1000, settle, backup, subscribe c b 1, settle")
	s.play(t, "detach c, publish b2 2, settle, restore, heal b1 b2, carry b2 b1 1, tick, cut b1 b2, period, heal b1 b2, period, period")
	s.play(t, "publish b2 1, settle, attach c b1, settle, period, period")
	if s.marks["notified"] != 3 {
		t.Errorf("%d notifications, want 3\n%s", s.marks["notified"], &s.out)
	}
}

// After each restart, the source ends its states with the same reading. The client gets those
// from before the rollback, which the edge still has, and then a gap.
func TestEndedStatesOfTwoLivesShareAReading(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b1, publish b1 1, attach c b2, changes c a 1, changes c b 2, settle, detach c, publish b1 1, settle, backup")
	s.play(t, "publish b1 1, settle, kill b1, heal b1 b2, period, period, restore, hear c, attach c b2, settle")
	heard := s.client("c").heard
	if !slices.Contains(heard, "b1 #3, reading 2, of a=false") {
		t.Errorf("the client got %q, want the last notification from before the rollback", heard)
	}
	s.play(t, "heal b1 b2, period, period")
	if s.marks["ends"] != 1 {
		t.Errorf("%d sequences ended, want 1\n%s", s.marks["ends"], &s.out)
	}
}

// An edge that knows fewer numbers than the client renews first, so the restored source sends numbers
// that it has reused. Only the client's cursor can then reveal the rollback (docs/4-programs/delivery.md#restored-data).
func TestRollbackIsRevealedByCursorAlone(t *testing.T) {
	for name, commands := range map[string]string{
		"the client has left its edge": "cut b1 b2, roam c b1, publish b1 2, settle, detach c, restore",
		"the edge restarts":            "silent c, publish b1 2, settle, detach c, restore, kill b2",
	} {
		t.Run(name, func(t *testing.T) {
			var s backupScript
			s.play(t, "network 2 b1 every, attach c b2, subscribe c a 1, settle, publish b1 2, settle, period, backup")
			s.play(t, commands)
			s.play(t, "publish b1 4, heal b1 b2, settle, period, attach c b1, settle, period, period")
			if s.marks["ends"] != 1 {
				t.Errorf("%d sequences ended, want 1\n%s", s.marks["ends"], &s.out)
			}
		})
	}
}

// A second restore brings back a newer backup, whose numbers reach beyond the client's.
// Again only the cursor shows that they belong to another history.
func TestRollbackIsUndoneByNewerBackup(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b1 every, attach c b1, subscribe c a 1, settle, publish b1 2, settle, period, detach c")
	s.play(t, "backup, publish b1 6, settle")
	newer := slices.Clone(s.brokers[0].records)
	s.play(t, "restore, attach c b1, settle, publish b1 2, settle, period, detach c")
	s.start(0, newer, false)
	s.play(t, "attach c b1, settle")
	if s.marks["ends"] != 1 {
		t.Errorf("%d sequences ended, want 1\n%s", s.marks["ends"], &s.out)
	}
}
