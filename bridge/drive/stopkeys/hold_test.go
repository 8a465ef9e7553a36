package stopkeys

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// A hold round-trips, and neither looks like a stop nor is cleared with one.
func FuzzHold(f *testing.F) {
	f.Add(`#hold {"robot":"r0","address":"h:1","devices":"*:0 planner","by":"a\tb c","since":1798522906.123456}`)
	f.Add(`#hold {`)
	f.Add("r0 position2d:0 h:1")
	f.Fuzz(func(t *testing.T, key string) {
		h, ok := ParseHold(key)
		if !ok {
			h = Hold{Robot: "r0", By: strings.ToValidUTF8(key, "")}
		}
		k := HoldChanges([]Hold{h}, nil)
		for _, due := range []bool{true, false} {
			maps.Copy(k, k.Changes([]Stop{{"r0", "h:1", "position2d:0"}}, due))
		}
		if !slices.Equal(k.Holds(), []Hold{h}) || len(k.Stops("")) > 0 || strings.ContainsAny(h.Key(), "\t\n\x00") {
			t.Fatalf("%+v is stored as %v", h, k)
		}
	})
}
