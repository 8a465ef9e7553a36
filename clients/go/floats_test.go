package callboard

import (
	"encoding/json"
	"math"
	"slices"
	"testing"
)

func FuzzFloats(f *testing.F) {
	for _, text := range []string{`[1,-2.5e3, null ]`, `[ ]`, `null`, ``, `[1,]`, `[NaN]`, `["1,2"]`, `[[1,2]]`, `[1e999]`, `7`, "\v[1]"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var got Floats
		var want []*float64
		err, wantErr := got.UnmarshalJSON(text), json.Unmarshal(text, &want)
		same := func(a float64, b *float64) bool { return b == nil && math.IsNaN(a) || b != nil && a == *b }
		if (err == nil) != (wantErr == nil) || err == nil && !slices.EqualFunc(got, want, same) {
			t.Fatalf("%q gives %v, %v; encoding/json has %d numbers, %v", text, got, err, len(want), wantErr)
		}
	})
}
