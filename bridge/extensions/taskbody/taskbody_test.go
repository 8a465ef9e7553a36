package taskbody

import (
	"bytes"
	"encoding/json"
	"testing"
)

func TestWireForms(t *testing.T) {
	for data, want := range map[string]string{
		"text\n": `"text"`, "[1]\n": `[1]`, "a\x00\n": `"a\u0000\n"`, "\xff\n": `{"$bytes":"/wo="}`, "\"\xff\"": `{"$bytes":"Iv8i"}`,
	} {
		if got, err := json.Marshal(Encode(Trim([]byte(data)))); err != nil || string(got) != want {
			t.Errorf("%q: got %s, %v; want %s", data, got, err, want)
		}
	}
}

func TestOtherValuesStayJSON(t *testing.T) {
	for _, value := range []string{`null`, `[1]`, `{}`, `{"$bytes":null}`, `{"$bytes":[1]}`, `{"$bytes":"?"}`, `{"$BYTES":""}`, `{"$bytes":"","n":""}`} {
		if got, binary := Decode([]byte(value)); binary || string(got) != value {
			t.Errorf("%s: got %q, binary %v", value, got, binary)
		}
	}
}

func FuzzRoundTrip(f *testing.F) {
	f.Add([]byte("\x89PNG\xff\n"))
	f.Add([]byte("\x00\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		Decode(data) // must not panic
		value, err := json.Marshal(Encode(data))
		if got, _ := Decode(value); err != nil || !json.Valid(data) && !bytes.Equal(got, data) {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
