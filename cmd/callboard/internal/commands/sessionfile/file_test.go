package sessionfile

import (
	"reflect"
	"strings"
	"testing"

	callboard "callboard/clients/go"
)

func TestEncodings(t *testing.T) {
	want := callboard.State{Client: "c", Session: "s"}
	plain, err := encode(want)
	if err != nil {
		t.Fatal(err)
	}
	wide := strings.Join(strings.Split(string(plain), ""), "\x00")
	for name, text := range map[string]string{
		"UTF-8":    "\ufeff" + string(plain),
		"UTF-16LE": "\xff\xfe" + wide + "\x00",
		"UTF-16BE": "\xfe\xff\x00" + wide,
	} {
		if got, err := decode([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
		}
	}
	if _, err := decode([]byte(wide + "\x00")); err == nil || !strings.Contains(err.Error(), "UTF-16 without a byte order mark") {
		t.Errorf("UTF-16 without a mark: got %v", err)
	}
}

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
