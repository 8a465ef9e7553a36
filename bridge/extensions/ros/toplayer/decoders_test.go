package toplayer

import (
	"slices"
	"testing"

	"callboard/internal/rosdef"
)

// decoderCase reads the same numbers with the wire and by definition. Each
// function returns their sum.
type decoderCase struct {
	kind         string
	fields       fields
	byWire       func(*wire) float64
	byDefinition func(rosdef.Value) float64
}

func sumOfNumbers(v rosdef.Value) (sum float64) {
	if v.Kind() != rosdef.Message {
		return v.Float()
	}
	for i := range v.Type().Fields {
		sum += sumOfNumbers(v.FieldAt(i))
	}
	return sum
}

func sumOfElements(array rosdef.Value, sumOf func(rosdef.Value) float64) (sum float64) {
	element := array.Index(0)
	for range array.Len() {
		sum += sumOf(element)
		element = element.Next()
	}
	return sum
}

func (w *wire) sumOfFloat64s(n int) (sum float64) {
	for range n {
		sum += w.float64()
	}
	return sum
}

var decoderCases = []decoderCase{
	{
		kind:   "sensor_msgs/LaserScan",
		fields: fields{stamp(1), "laser", make(f32, 7), 360, slices.Repeat(f32{2}, 360), 0},
		byWire: func(w *wire) (sum float64) {
			w.header()
			w.Uint(4)
			w.Take(6 * 4)
			ranges := w.floats()
			for i := range len(ranges) / 4 {
				sum += float64(element(ranges, i))
			}
			return sum
		},
		byDefinition: func(v rosdef.Value) float64 { return sumOfElements(v.Field("ranges"), rosdef.Value.Float) },
	},
	{
		kind:   "nav_msgs/Odometry",
		fields: fields{stamp(1), "odom", "base_link", at(1, 2, 0), make(f64, 36), f64{1, 2, 3, 4, 5, 6}, make(f64, 36)},
		byWire: func(w *wire) float64 {
			w.header()
			w.frame()
			pose := w.sumOfFloat64s(7)
			w.Take(36 * 8)
			return pose + w.sumOfFloat64s(6)
		},
		byDefinition: func(v rosdef.Value) float64 {
			return sumOfNumbers(v.Field("pose").Field("pose")) + sumOfNumbers(v.Field("twist").Field("twist"))
		},
	},
	{
		kind:   "tf2_msgs/TFMessage",
		fields: fields{2, stamp(1), "map", "odom", at(1, 2, 0), stamp(1), "odom", "base_link", at(3, 4, 0)},
		byWire: func(w *wire) (sum float64) {
			for range w.Count(1) {
				w.header()
				w.frame()
				sum += w.sumOfFloat64s(7)
			}
			return sum
		},
		byDefinition: func(v rosdef.Value) float64 {
			return sumOfElements(v.Field("transforms"), func(one rosdef.Value) float64 { return sumOfNumbers(one.Field("transform")) })
		},
	},
}

func BenchmarkDecoders(b *testing.B) {
	for _, c := range decoderCases {
		data := encode(rosdef.CDR, c.fields)
		definition, err := rosdef.Builtin(c.kind, rosdef.CDR)
		if err != nil {
			b.Fatal(err)
		}
		byWire := new(wire)
		*byWire = newWire(data, rosdef.CDR)
		want := c.byWire(byWire)
		b.Run(c.kind+"/wire", func(b *testing.B) {
			for b.Loop() {
				*byWire = newWire(data, rosdef.CDR)
				c.byWire(byWire)
			}
		})
		b.Run(c.kind+"/definition", func(b *testing.B) {
			for b.Loop() {
				message, err := definition.Decode(data)
				if got := c.byDefinition(message); got != want {
					b.Fatalf("the sum is %v, want %v; error %v", got, want, err)
				}
			}
		})
	}
}
