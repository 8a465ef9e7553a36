package temporal

import (
	"bytes"
	"testing"
)

type unlimited struct{}

func (unlimited) Reserve(int) bool { return true }

// A decoded series encodes stably and is safe to use with any function.
func FuzzDecode(f *testing.F) {
	for function := range Age + 1 {
		var s Series
		for i := range 9 {
			s.Add(&Window{function, 2, 4}, float64(i), float64(i%3), 1, unlimited{})
		}
		f.Add(s.Encode(), uint8(function))
	}
	f.Fuzz(func(t *testing.T, data []byte, function uint8) {
		var s, again Series
		if !s.Decode(data, unlimited{}) {
			return
		}
		if !again.Decode(s.Encode(), unlimited{}) || !bytes.Equal(again.Encode(), s.Encode()) {
			t.Fatal("the encoding is not stable")
		}
		w := &Window{Function(function) % (Age + 1), 2, 4}
		for i := range 20 {
			s.Value(w, float64(i))
			s.Add(w, float64(i), 1, 1, unlimited{})
		}
	})
}
