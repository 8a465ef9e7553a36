package protocol

import (
	"encoding/json"
	"reflect"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

// FuzzDecodeOften: what is read by hand is what the general code reads.
func FuzzDecodeOften(f *testing.F) {
	for _, text := range []string{
		`{"op":"request","id":"r","queue":"docks","body":{"a":[1,"\u00e9"]},"ttl":5,"key":"k\u0041"}`, `{"op": "done", "task": "~1.b1", "body": null}`,
		`{"key":"k","op":"ack"}`, `{"op":"ack","source":"s","num":7}`,
	} {
		if f.Add([]byte(text)); decodeOften([]byte(text)) == nil {
			f.Errorf("%s is not read by hand", text)
		}
	}
	for _, text := range []string{
		`{"op":"request","id":"r","id":"s","queue":"q"}`, `{"op":"request","id":1,"queue":"q"}`, `{"op":"request","id":"r","queue":"q","ttl":null}`,
		`{"op":"request","id":"r","queue":"q","ttl":"5"}`, `{"op":"request","id":"r","queue":"q","ttl":1e999}`, `{"op":"ack","source":"s","num":-1}`,
		`{"op":"done","task":"t","progress":1}`, `{"op":"done","task":"t","num":"x"}`, `{"op":"ack","key":null}`, `{"op":"ack","key":"k"} 1`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got := decodeOften(data)
		if !utf8.Valid(data) || got == nil || check(got) != nil {
			return
		}
		want, problem := decode(data)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (%v):\n%s", data, problem, diff)
		}
	})
}

// TestAppendOften: what is written by hand is what the tags say, with each field there
// and left out. A new field fails here until it is written, too.
func TestAppendOften(t *testing.T) {
	body := json.RawMessage(`{"a":"\""}`)
	values := []any{"a\"b", body, &body, 0.25, new(1.5), uint64(7), true, &TaskError{"m"}, &ErrorInfo{Message: "m"}}
	for _, kind := range []any{Request{}, Accepted{}, Task{}, Done{}, Reply{}, Ack{}} {
		byHand, fields := 0, reflect.TypeOf(kind).NumField()
		for set := range 1 << fields {
			m := reflect.New(reflect.TypeOf(kind))
			for i := range fields {
				field := m.Elem().Field(i)
				for _, v := range values {
					if set>>i&1 == 1 && (field.Type() == reflect.TypeOf(v) || field.Kind() == reflect.Interface && v == any(&body)) {
						field.Set(reflect.ValueOf(v))
					}
				}
				if set>>i&1 == 1 && field.IsZero() {
					t.Fatalf("%T: the test has no value for field %d", kind, i)
				}
			}
			want, _ := asJSON.appendFields(nil, m.Elem(), true, 0)
			if got, is := asJSON.appendOften(nil, m.Interface()); is {
				if byHand++; string(got) != string(want) {
					t.Errorf("%s, expected %s", got, want)
				}
			}
		}
		if byHand == 0 {
			t.Errorf("no %T is written by hand", kind)
		}
	}
}
