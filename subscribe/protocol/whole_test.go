package protocol

import (
	"encoding/json"
	"math/big"
	"reflect"
	"strings"
	"testing"
)

// integerFields has an N for every integer field of a client's messages.
var integerFields = []string{
	`{"op":"hello","attachment":N,"num":{"a":N},"window":N,"linger":N,"seen":{"a":N},"term":N}`,
	`{"op":"hello","belief":{"cursors":{"a":{"incarnation":N,"seq":N}},"states":[{"index":N}]}}`,
	`{"op":"ack","source":"a","num":N}`,
	`{"op":"command","id":"a","robot":"r0","name":"stop","index":N}`,
	`{"op":"publish","robot":"r0","interface":"custom","index":N,"reading":{}}`,
	`{"op":"serve","id":"a","queue":"q","at_once":N}`,
}

func TestWholeNumbersInAnyNotation(t *testing.T) {
	check := func(message, written, plain string) {
		t.Helper()
		want, invalid := Decode([]byte(strings.ReplaceAll(message, "N", plain)))
		if invalid != nil {
			t.Fatal(invalid)
		}
		text := []byte(strings.ReplaceAll(message, "N", written))
		fromCBOR, err := AppendFromCBOR(nil, AppendCBOR(nil, text))
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range [][]byte{text, fromCBOR} {
			if got, invalid := Decode(text); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, %v; expected %+v", text, got, invalid, want)
			}
		}
	}
	for _, message := range integerFields {
		check(message, "1.0", "1")
		check(message, "1.2E2", "120")
		check(message, "500e-2", "5")
		for _, wrong := range []string{"1.5", "-1.0", "1e20", "1e-999", "1.00000000000000000001", "1e99999999999", `"1"`, "null"} {
			if _, invalid := Decode([]byte(strings.ReplaceAll(message, "N", wrong))); invalid == nil {
				t.Errorf("%s accepts %s", message, wrong)
			}
		}
	}
	check(integerFields[0], "1.79882280351814e+15", "1798822803518140")
	check(integerFields[0], "9.007199254740991E15", "9007199254740991")
	check(integerFields[0], "-0.0", "0")
}

func FuzzPlainInteger(f *testing.F) {
	for _, seed := range []string{"1.0", "-12.50e1", "0.0e9", "0.001e3", "1.5", "9007199254740993.0", "1e19", "1e20", "true", `"1e1"`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		got := PlainInteger(value)
		_, exponent, _ := strings.Cut(strings.ToLower(value), "e")
		if !json.Valid([]byte(value)) || strings.TrimSpace(value) != value || len(exponent) > 4 {
			return
		}
		want := value
		exact, isNumber := new(big.Rat).SetString(value)
		if isNumber && exact.IsInt() && len(strings.TrimPrefix(exact.RatString(), "-")) <= maxWholeDigits {
			want = exact.RatString()
		}
		if got != want {
			t.Errorf("%s: got %s; expected %s", value, got, want)
		}
	})
}
