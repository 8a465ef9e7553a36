package messages

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// filled returns a message with a value in every field, and two in every list.
func filled(t *Type) Message {
	value := func(kind string) any {
		switch kind {
		case "bool":
			return true
		case "string":
			return "a\"b"
		case "float32", "float64":
			return 1.5
		case "time", "duration":
			return Stamp{Sec: 3, Nsec: 4}
		}
		if nested := types[kind]; nested != nil {
			return filled(nested)
		}
		return int64(7)
	}
	m := Message{}
	for _, f := range t.Fields {
		switch {
		case f.Size == Scalar:
			m[f.Name] = value(f.Type)
		case f.Type == "uint8":
			m[f.Name] = []byte{1, 2}
		default:
			list := make([]any, max(f.Size, 2))
			for i := range list {
				list[i] = value(f.Type)
			}
			m[f.Name] = list
		}
	}
	return m
}

func TestEveryTypeIsReencoded(t *testing.T) {
	for name, kind := range types {
		want := filled(kind)
		for _, f := range []Format{JSON, JSON2, ROS1} {
			b := kind.Append(nil, f, want)
			got, err := kind.FromJSON(b, Stamp{})
			if f == ROS1 {
				got, err = kind.FromROS1(b)
			}
			if diff := cmp.Diff(want, got); err != nil || diff != "" {
				t.Errorf("%s in format %d: %v\n%s", name, f, err, diff)
			}
		}
	}
}
