package frame

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// eachObject visits the readings' objects and the selected values below v.
func eachObject(v reflect.Value, visit func(object reflect.Value)) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		eachObject(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			eachObject(v.Index(i), visit)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			switch field := v.Type().Field(i); {
			case field.Name == "JSON" || field.Name == "Values":
				visit(v.Field(i))
			case field.IsExported():
				eachObject(v.Field(i), visit)
			}
		}
	}
}

// The generator fills every field of every message, so this fails for a new one that Unpacker misses.
func TestUnpackerReachesEveryObject(t *testing.T) {
	lists, _ := protocol.AppendPackedList(nil, "r", make([]float64, 16))
	packed := append([]byte(`{"r":[]}`+"\x00"), lists...)
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		for range 5 {
			m := g.message()
			if _, isKept := m.(*api.KeptMessage); isKept { // the link makes it after the conversion
				continue
			}
			eachObject(reflect.ValueOf(m), func(object reflect.Value) { object.SetBytes(packed) })
			got := new(api.Unpacker).Messages([]api.Message{m})[0]
			eachObject(reflect.ValueOf(m), func(object reflect.Value) {
				if !protocol.IsPacked(object.Bytes()) {
					t.Fatalf("the original %T has changed", m)
				}
			})
			eachObject(reflect.ValueOf(got), func(object reflect.Value) {
				if protocol.IsPacked(object.Bytes()) {
					t.Fatalf("a %T still has a packed object", m)
				}
			})
			eachObject(reflect.ValueOf(got), func(object reflect.Value) { object.SetBytes(packed) })
			ignorePrivate := cmpopts.IgnoreUnexported(api.Reading{}, api.Subscription{})
			if diff := cmp.Diff(m, got, cmp.Comparer(sameFloat), ignorePrivate); diff != "" {
				t.Fatal(diff)
			}
		}
	})
}
