package protocol

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"testing"
)

type packedCase struct{ Name, Frame, JSON string }

func (c packedCase) bytes(t testing.TB) []byte {
	frame, err := hex.DecodeString(c.Frame)
	if err != nil {
		t.Fatal(err)
	}
	return frame
}

func packedCases(t testing.TB) (valid, bad []packedCase) {
	text, err := os.ReadFile("../../clients/conformance/testdata/packed.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases struct{ Valid, Bad []packedCase }
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	return cases.Valid, cases.Bad
}

func TestPackedConformance(t *testing.T) {
	valid, bad := packedCases(t)
	for _, c := range valid {
		f, err := DecodePacked(c.bytes(t))
		if got := string(f.AppendJSON(nil)); err != nil || got != c.JSON {
			t.Errorf("%s: got %s, %v; want %s", c.Name, got, err, c.JSON)
		}
	}
	for _, c := range bad {
		if _, err := DecodePacked(c.bytes(t)); err == nil {
			t.Errorf("%s: no error", c.Name)
		}
	}
}

// randomList mixes runs and single numbers of every kind. Some lists cannot be packed.
func randomList(r *rand.Rand) (list []float64) {
	kinds := []func() float64{
		func() float64 { return float64(r.IntN(256)) },
		func() float64 { return float64(r.IntN(1 << 16)) },
		func() float64 { return float64(r.Float32()) },
		r.NormFloat64,
		func() float64 { return []float64{math.NaN(), math.Inf(1), math.Inf(-1)}[r.IntN(3)] },
		func() float64 { return []float64{math.Copysign(0, -1), -1, 1 << 16, 1e300, 5e-324}[r.IntN(5)] },
	}
	kinds = kinds[:1+r.IntN(len(kinds))]
	for range r.IntN(30) {
		number := kinds[r.IntN(len(kinds))]()
		list = append(list, slices.Repeat([]float64{number}, 1+r.IntN(2)*r.IntN(8))...)
	}
	return list
}

// objectOf returns an object with a number and lists. A nil packer gives it as 0.8 does.
func objectOf(packer *Packer, number float64, lists ...[]float64) []byte {
	text := AppendWord([]byte(`{"min":`), number, 64)
	for i, list := range lists {
		name := fmt.Sprintf("list %q", fmt.Sprint(i))
		text = append(AppendText(append(text, ','), name), ':')
		if withList, ok := packer.AppendList(text, name, list); ok {
			text = withList
		} else {
			text = append(text, '[')
			for k, f := range list {
				if k > 0 {
					text = append(text, ',')
				}
				text = AppendWord(text, f, 64)
			}
			text = append(text, ']')
		}
	}
	return packer.Seal(append(text, '}'))
}

func notifyOf(reading, values []byte) *Notify {
	return &Notify{Source: "s", Robot: "r0", Reading: reading, Subscriptions: []Matched{{ID: "a"}, {ID: "b", Values: values}}}
}

func sameJSON(t *testing.T, what string, got, want []byte) {
	t.Helper()
	var x, y any
	if err := errors.Join(json.Unmarshal(got, &x), json.Unmarshal(want, &y)); err != nil || !reflect.DeepEqual(x, y) {
		t.Fatalf("%s is %s, want %s (%v)", what, got, want, err)
	}
}

func TestPackingChangesNoValue(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var packer Packer
	frames := 0
	for range 2000 {
		number := []float64{0.5, 0.5, 0.5, math.NaN()}[r.IntN(4)]
		lists := [][]float64{randomList(r), randomList(r)}
		plain := objectOf(nil, number, lists...)
		packed := objectOf(&packer, number, lists...)
		if got := Unpack(packed); !bytes.Equal(got, plain) {
			t.Fatalf("unpacked %q, want %q", got, plain)
		}
		if got := Unpack(Pack(plain)); !bytes.Equal(got, plain) {
			t.Fatalf("packed from JSON and unpacked %q, want %q", got, plain)
		}
		before := notifyOf(plain, plain)
		after := notifyOf(packed, packed)
		want := AppendNotify(nil, before)
		sameJSON(t, "the JSON", AppendNotify(nil, after), want)
		if !bytes.Equal(AppendObjectCBOR(nil, packed), AppendObjectCBOR(nil, plain)) {
			t.Fatalf("the CBOR of %q differs", plain)
		}
		if !FitsPacked(after) {
			continue
		}
		frames++
		f, err := DecodePacked(AppendNotifyPacked(nil, after))
		if err != nil {
			t.Fatal(err)
		}
		sameJSON(t, "the frame", f.AppendJSON(nil), want)
	}
	if frames < 500 {
		t.Errorf("only %d notifications were packed", frames)
	}
}

func TestPackedLimit(t *testing.T) {
	var packer Packer
	atLimit := make([]float64, MaxPackedNumbers)
	for i := range 2 * maxSegment {
		atLimit[i] = float64(i % 7)
	}
	full := objectOf(&packer, 0, atLimit)
	f, err := DecodePacked(AppendNotifyPacked(nil, notifyOf(full, nil)))
	if err != nil || !slices.Equal(f.Lists[0].Numbers, atLimit) {
		t.Errorf("a list at the limit has changed: %v", err)
	}
	short := make([]float64, minPackedList)
	if FitsPacked(notifyOf(full, objectOf(&packer, 0, short))) {
		t.Error("a notification above the limit fits a frame")
	}
	if !bytes.Equal(Unpack(objectOf(&packer, 0, atLimit, short)), objectOf(nil, 0, atLimit, short)) {
		t.Error("an object above the limit has changed")
	}
}

func TestPackedFrameAllocatesNothing(t *testing.T) {
	object := objectOf(new(Packer), 0, make([]float64, 361))
	n := notifyOf(object, object)
	frame := make([]byte, 0, 1024)
	if allocations := testing.AllocsPerRun(10, func() { _ = FitsPacked(n) && AppendNotifyPacked(frame, n) != nil }); allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func FuzzDecodePacked(f *testing.F) {
	valid, bad := packedCases(f)
	for _, c := range slices.Concat(valid, bad) {
		f.Add(c.bytes(f))
	}
	f.Add(objectOf(new(Packer), 0, make([]float64, 20)))
	f.Fuzz(func(t *testing.T, data []byte) {
		if frame, err := DecodePacked(data); err == nil {
			numbers := 0
			for _, list := range frame.Lists {
				numbers += len(list.Numbers)
			}
			if numbers > MaxPackedNumbers || !json.Valid(frame.AppendJSON(nil)) {
				t.Fatalf("accepted %d numbers in %q", numbers, frame.Text)
			}
		}
		if IsPacked(data) && !json.Valid(JSON(data)) { // as an object from a link or the store
			t.Fatalf("the object is %q in JSON", JSON(data))
		}
		if n := notifyOf(Pack(data), data); FitsPacked(n) {
			AppendNotifyPacked(nil, n)
		}
	})
}

func BenchmarkScan(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	ranges := make([]float64, 361)
	for i := range ranges {
		ranges[i] = float64(8 * r.Float32())
	}
	var packer Packer
	packed := objectOf(&packer, 0, ranges)
	plain := objectOf(nil, 0, ranges)
	for name, do := range map[string]func(){
		"format":         func() { objectOf(nil, 0, ranges) },
		"pack":           func() { objectOf(&packer, 0, ranges) },
		"packed to JSON": func() { JSON(packed) },
		"JSON to packed": func() { Pack(plain) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				do()
			}
		})
	}
}
