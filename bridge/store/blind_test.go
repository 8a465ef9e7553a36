package store

import (
	"reflect"
	"testing"

	"callboard/subscribe/protocol"
)

func TestBlindStateIsStored(t *testing.T) {
	plain := []protocol.Matched{{ID: "a", State: new(false)}}
	blind := []protocol.Matched{{ID: "a", State: new(false), Blind: true}}
	for _, want := range [][]protocol.Matched{plain, blind} {
		d := decoder{b: appendNames(nil, want)}
		if got := d.names(); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	if sameNames(plain, blind) {
		t.Error("one client's state would be stored as another's")
	}
}
