package sessionfile

import (
	"reflect"
	"testing"

	callboard "callboard/clients/go"
)

// FuzzDamage checks that a file with a changed byte is rejected or has the same state.
func FuzzDamage(f *testing.F) {
	want := callboard.State{
		Client: "c", Session: "s", Num: map[string]uint64{"b1.7": 12},
		Subscriptions: []callboard.Subscription{{ID: "watch", Condition: "laser.min < 1"}},
	}
	intact, err := encode(want)
	if err != nil {
		f.Fatal(err)
	}
	for at := range intact {
		f.Add(uint(at), byte('1'))
	}
	f.Fuzz(func(t *testing.T, at uint, value byte) {
		text := append([]byte(nil), intact...)
		text[at%uint(len(text))] = value
		got, err := decode(text)
		if err != nil && string(text) == string(intact) {
			t.Error(err)
		}
		if err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%s was read as %+v", text, got)
		}
	})
}
