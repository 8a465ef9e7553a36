package protocol

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// TestUnmarshal: whatever comes for a message's fields is decoded as encoding/json does.
func TestUnmarshal(t *testing.T) {
	messages := []any{&Task{}, &Accepted{}, &Reply{}, &Progress{}, &CancelledTask{}, &Notify{}, &Welcome{}, &Subscribed{}, &Gap{}, &Robot{}, &Heartbeat{}, &Error{}, &Subscribe{}, &Hello{}}
	values := []string{
		`"text"`, `"\u00e9\n\"é"`, "\"\xff\"", `""`, `0`, `-0`, `1`, `-1.5e3`, `1e400`, `18446744073709551615`, `18446744073709551616`, `1.0`, `true`, `false`, `null`,
		`{"message":"m"}`, `{}`, `[]`, `["a","b"]`, `[{"id":"x","url":"y"}]`, `[ {"id":"x","state":true,"values":{"a":1}} ]`, `[{"id":"x"},{"id":"y"}]`, `[{"id":1}]`, ` {"a" : 1 } `, `{"a":`, `tru`, ``,
	}
	rapid.Check(t, func(t *rapid.T) {
		kind := reflect.TypeOf(rapid.SampledFrom(messages).Draw(t, "message")).Elem()
		var text strings.Builder
		text.WriteString("{")
		for i := range rapid.IntRange(0, 6).Draw(t, "fields") {
			if i > 0 {
				text.WriteString(",")
			}
			name := "else"
			if at := rapid.IntRange(-1, kind.NumField()-1).Draw(t, "field"); at >= 0 {
				name, _, _ = strings.Cut(kind.Field(at).Tag.Get("json"), ",")
			}
			text.WriteString(`"` + name + `": ` + rapid.SampledFrom(values).Draw(t, "value"))
		}
		text.WriteString(rapid.SampledFrom([]string{"}", "} ", "", "}}"}).Draw(t, "end"))
		got, want := reflect.New(kind).Interface(), reflect.New(kind).Interface()
		err, wantErr := Unmarshal([]byte(text.String()), got), json.Unmarshal([]byte(text.String()), want)
		if (err == nil) != (wantErr == nil) || err != nil && err.Error() != wantErr.Error() {
			t.Fatalf("%s: %v, expected %v", text.String(), err, wantErr)
		}
		if diff := cmp.Diff(want, got); diff != "" && err == nil {
			t.Fatalf("%s: %s", text.String(), diff)
		}
	})
}

// TestUnmarshalNotify: the most frequent message is read in one pass, and its reading is not copied.
func TestUnmarshalNotify(t *testing.T) {
	text := []byte(`{"op":"notify","source":"b1.1","seq":1,"index":0,"subscriptions":[{"id":"a"}],"reading":{"min":1}}`)
	var n Notify
	if err := Unmarshal(text, &n); err != nil || &n.Reading[0] != &text[len(text)-len(n.Reading)-1] {
		t.Errorf("the reading %s is a copy; error %v", n.Reading, err)
	}
}

// TestUnmarshalTwice: a field that is there twice leaves the text as it is.
func TestUnmarshalTwice(t *testing.T) {
	const given = `{"body":[1],"body":"a long last one","left":"wrong"}`
	text := []byte(given)
	if err := Unmarshal(text, &Task{}); err == nil || string(text) != given {
		t.Errorf("the text is %s; error %v", text, err)
	}
}
