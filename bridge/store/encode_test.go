package store

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store/migration"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// all has every kind of record.
func all() []api.Record {
	yes, no := true, false
	epoch := api.Epoch{Attachment: 1, Edge: "b1", Revision: 1 << 60}
	return []api.Record{
		&api.StampRecord{Stamp: 1 << 50},
		&api.SessionRecord{Client: "ü", Session: api.Session(epoch), Epoch: epoch},
		&api.SessionRecord{Client: "x", Session: api.Session(epoch), Epoch: epoch, Unsure: true},
		&api.SessionEnded{Client: "x"},
		&api.SubscriptionRecord{Client: "x", Born: 9, Subscription: sub("a", "latest")},
		&api.SubscriptionEnded{Client: "x", ID: "a"},
		&api.EntryRecord{Handle: 300, Key: api.Key{Client: "x", Session: api.Session(epoch), Source: "b1", Stamp: 5}, Epoch: epoch, Set: 3, Next: 4, Num: 2, Ended: true},
		&api.EntryEnded{Handle: 1},
		&api.GivenRecord{
			Reading: &api.Reading{Robot: "r0", Interface: "laser", Index: 3, Time: -0.5, JSON: []byte(`{}`)}, At: -3,
			Hits: []api.GivenHit{
				{Handle: 1, Seq: 2, Revision: 3, Names: []protocol.Matched{{ID: "a"}, {ID: "b", State: &yes}, {ID: "c", State: &no, Values: []byte(`{"v":1}`)}}},
				{Handle: 2, Seq: 1 << 63},
				{Handle: 1 << 40, Seq: 2, Revision: 1 << 62, Names: []protocol.Matched{{ID: "a"}, {ID: "b", State: &yes}}},
				{Handle: 9, Seq: 3, Revision: 7, Names: []protocol.Matched{{ID: "a"}, {ID: "b", State: &yes}}},
			},
		},
		&api.GivenRecord{
			Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte(`{}`), Messages: []byte("both")},
			Hits:    []api.GivenHit{{Handle: 1, Seq: 3, Names: []protocol.Matched{{ID: "a", Values: protocol.NoValues}}}},
		},
		&api.AckedRecord{Handle: 1, Num: 2},
		&api.GapRecord{Handle: 1, From: 2, To: 3, New: 3, Why: api.WhyExpired},
		&api.PassedRecord{Handle: 1, From: 2, To: 3},
		&api.EntryRecord{Handle: 301, Key: api.Key{Client: "x", Session: api.Session(epoch), Source: "b1", Stamp: 5}, Epoch: epoch, Own: true},
		&api.EntrySubscription{Handle: 301, Born: 9, Subscription: sub("b", "all")},
		&api.EntrySubscriptionEnded{Handle: 301, ID: "b"},
		&api.StateRecord{Handle: 301, ID: "b", Seq: 3, Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte(`{}`)}, Values: []byte(`{"v":1}`)},
		&api.StateRecord{Handle: 301, ID: "c", Reading: &api.Reading{Robot: "r0", JSON: []byte{}, Messages: []byte("alone")}, Values: protocol.NoValues},
		&api.StatesEnded{Handle: 301, ID: "b"},
		&migration.Told{Client: "x", RosterRecord: api.RosterRecord{Source: "b2", Version: 1 << 40}},
		&migration.Told{Client: "x", RosterRecord: api.RosterRecord{Source: "b2", Robot: "r0", IsListed: true}},
		&api.ClaimRecord{Robot: "r0", Since: 1 << 50},
		&api.ClaimRecord{Robot: "r0"},
		&api.TaskRecord{Number: 1 << 50, Queue: "docks", Client: "x", Key: "k", ID: "1", Edge: "b2", Attachment: 7, Until: 1 << 50, TTL: 9, Body: []byte(`{"x":1}`)},
		&api.TaskRecord{Number: 2, Robot: "r0", Client: "x", Key: "c"},
		&api.TaskHeldRecord{Number: 2, Server: "y", Tries: 2},
		&api.TaskAnsweredRecord{Number: 2, Until: 1 << 50, Code: protocol.Unknown, Message: "it may have been"},
		&api.TaskAnsweredRecord{Number: 3, Until: 1 << 50, Body: []byte(`1`)},
		&api.TaskEndedRecord{Number: 2},
		&api.StateRecord{Handle: 1, ID: "a", Reading: &api.Reading{Robot: "r0", Turn: 300, JSON: []byte(`{}`), Messages: []byte("m")}},
		&api.RosterRecord{Source: "b2", Version: 1 << 40, Robot: "r0", IsListed: true},
		&api.PutRecord{Space: api.SpaceHolds, Key: "r0", Value: `{"since":1}`},
	}
}

func TestEncode(t *testing.T) {
	var b []byte
	for _, r := range all() {
		var err error
		if b, err = AppendRecord(b, r); err != nil {
			t.Fatal(err)
		}
	}
	got, err := DecodeRecords(b)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(all(), got, cmpopts.IgnoreUnexported(api.Reading{}, api.Subscription{})); diff != "" {
		t.Fatal(diff)
	}
	for n := range b { // cut anywhere: an error, or the records before
		if got, err := DecodeRecords(b[:n]); err == nil && len(got) >= len(all()) {
			t.Fatalf("%d of %d bytes give all", n, len(b))
		}
	}
}

// TestFormat: what this version of the format looks like stays as it is, so that
// every program of the version reads it.
func TestFormat(t *testing.T) {
	want, err := os.ReadFile(fmt.Sprintf("testdata/records-%d", FormatVersion))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range all() {
		b, err := AppendRecord(nil, r)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.HasPrefix(want, b) {
			t.Fatalf("a %T is written as %x, and was as %.60x; expected the same, or another FormatVersion", r, b, want)
		}
		want = want[len(b):]
	}
	if len(want) > 0 {
		t.Errorf("%d bytes are of records that are written no more", len(want))
	}
}

// FuzzTail: whatever a tail file holds, reading it neither panics nor takes
// more than a small multiple of its bytes.
func FuzzTail(f *testing.F) {
	seal := func(b []byte) { (&draft{b: b}).seal(1, crc32.Checksum(b[batchHeader:], castagnoli)) }
	b := make([]byte, batchHeader)
	for _, r := range all() {
		b, _ = AppendRecord(b, r)
	}
	seal(b)
	f.Add(b)
	f.Add(b[:len(b)-1])
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		parseTail(b)
		if len(b) > batchHeader {
			seal(b) // the checksum is right: the records are read
			batches, _, err := parseTail(b)
			x := newIndex()
			for _, batch := range batches {
				for _, r := range batch.records {
					x.apply(r, nil)
				}
			}
			if err == nil && len(batches) != 1 {
				t.Fatalf("%d batches", len(batches))
			}
		}
		parseMarker(b)
	})
}
