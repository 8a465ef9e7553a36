package memory

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/subscribe/view"

	"github.com/google/go-cmp/cmp"
)

func TestRecordIsDecodedWhole(t *testing.T) {
	long := strings.Repeat("\t<ü\"", 9000) + "end"
	want := Record{Of: members.Local{Robot: "r0", Address: "a:1"}, Forgotten: true, ROS: long}
	want.Sensors = []view.Source{{Name: "laser:0"}}
	want.Parts = map[string]string{"long": api.EncodeValue(long), "short": "1"}
	values := want.Values()
	values["r0"] = "1"
	entries, unread := Decode(values)
	if len(entries) != 1 || !cmp.Equal(want, entries[0].Record()) {
		t.Errorf("%d records came back, or another one", len(entries))
	}
	if unread == nil || !strings.Contains(unread.Error(), `key "r0"`) {
		t.Errorf("an invalid key gave the error %v", unread)
	}
}

func FuzzDecode(f *testing.F) {
	for key, value := range (Record{Of: members.Local{Robot: "r0"}, Forgotten: true, ROS: "x", Parts: map[string]string{"a": "1"}}).Values() {
		f.Add(key, value)
	}
	f.Fuzz(func(t *testing.T, key, value string) {
		if entries, unread := Decode(api.Values{key: value}); len(entries) != 1 && unread == nil {
			t.Errorf("%d records, and no error", len(entries))
		}
	})
}

// flakyStore fails before or after some of its writes.
type flakyStore struct {
	values api.Values
	random *rand.Rand
	writes int
}

func (s *flakyStore) Values() api.Values { return s.values }

func (s *flakyStore) Write(_ context.Context, changes api.Values) error {
	s.writes++
	if s.random.IntN(3) == 0 {
		return errors.New("refused")
	}
	maps.Copy(s.values, changes)
	maps.DeleteFunc(s.values, func(_, value string) bool { return value == "" })
	if s.random.IntN(3) == 0 {
		return errors.New("no reply")
	}
	return nil
}

func TestStoreMirrorsTheRecordDespiteErrors(t *testing.T) {
	store := &flakyStore{values: api.Values{}, random: rand.New(rand.NewPCG(1, 2))}
	entries := []*Entry{{}}
	for range 500 {
		record := Record{Of: members.Local{Robot: "r0"}, Parts: map[string]string{"a": strconv.Itoa(store.random.IntN(3))}}
		entries[0].Set(record)
		if Write(t.Context(), store, entries) != nil {
			continue
		}
		if !maps.Equal(store.Values(), record.Values()) {
			t.Fatalf("the store has %q, want %q", store.Values(), record.Values())
		}
		writes := store.writes
		entries[0].Set(record)
		if err := Write(t.Context(), store, entries); err != nil || store.writes != writes {
			t.Fatal("an unchanged record was written")
		}
	}
}

func TestAssign(t *testing.T) {
	at := func(robot, address string) Heir { return Heir{Local: members.Local{Robot: robot, Address: address}} }
	found := at("c", "1")
	found.IsFound = true
	for name, c := range map[string]struct {
		heirs []Heir
		want  string
	}{
		"unchanged":           {[]Heir{at("b", "2"), at("a", "1")}, "ba"},
		"renamed":             {[]Heir{at("c", "1")}, "a"},
		"moved":               {[]Heir{at("a", "3")}, "a"},
		"swapped":             {[]Heir{at("a", "2"), at("b", "1")}, "ba"},
		"new":                 {[]Heir{at("c", "3")}, ""},
		"another of a bridge": {[]Heir{found}, ""},
	} {
		inherited, left := Assign([]*Entry{{record: Record{Of: at("a", "1").Local}}, {record: Record{Of: at("b", "2").Local}}}, c.heirs)
		got := ""
		for _, entry := range inherited {
			if entry != nil {
				got += entry.Record().Of.Robot
			}
		}
		if got != c.want || len(left) != 2-len(got) {
			t.Errorf("%s: inherited %q and left %d, want %q", name, got, len(left), c.want)
		}
	}
}

func TestStoreFollowsEachFieldAndPart(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	store := &flakyStore{values: api.Values{}, random: random}
	entry := new(Entry)
	var record Record
	changes := []func(text string){
		func(text string) { record.Of.Robot = text },
		func(string) { record.Forgotten = !record.Forgotten },
		func(text string) { record.Sensors = []view.Source{{Name: text}} },
		func(text string) { record.ROS = text },
		func(text string) { record.Parts = map[string]string{"a": text} },
		func(text string) { record.Parts = map[string]string{"a": "0", "b": text} },
	}
	for range 500 {
		changes[random.IntN(len(changes))](strconv.Itoa(random.IntN(3)))
		entry.Set(record)
		want := record.Values()
		if Write(t.Context(), store, []*Entry{entry}) == nil && !maps.Equal(store.Values(), want) {
			t.Fatalf("the store has %q, want %q", store.Values(), want)
		}
	}
}

func TestOnlyChangedValuesAreEncoded(t *testing.T) {
	var entry Entry
	for _, value := range []any{10, 20, 10} {
		want := strconv.Itoa(value.(int))
		allocations := testing.AllocsPerRun(10, func() {
			if got, err := entry.Encode("a", value, func(a, b any) bool { return a == b }); err != nil || got != want {
				t.Fatalf("got %q and %v, want %q", got, err, want)
			}
		})
		if allocations > 0 {
			t.Errorf("%v allocations for an unchanged value", allocations)
		}
	}
}
