package frame

import (
	"fmt"
	"math"
	"reflect"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
	"callboard/internal/sorting"
)

// plan encodes and decodes the values of one type. Plans are built once, by reflection.
type plan struct {
	encode func(*Encoder, reflect.Value)
	decode func(*Decoder, reflect.Value)
	least  int     // minimum size of a value, in bytes
	shape  string  // the encoding, without Go names
	parts  []field // a struct's fields or a union's types, in order of their numbers
}

// walk visits every nested part with its path of numbers, such as 5.2.1.
func (p *plan) walk(prefix string, visit func(path string, f field)) {
	for _, f := range p.parts {
		path := prefix + strconv.Itoa(f.number)
		visit(path, f)
		f.walk(path+".", visit)
	}
}

// schema returns the path, encoding and Go name of every nested part.
func (p *plan) schema() (lines []string) {
	p.walk("", func(path string, f field) { lines = append(lines, path+" "+f.shape+" "+f.name) })
	return lines
}

type plans struct {
	made    map[reflect.Type]*plan
	session bool // tables are available
}

func namePlan() *plan {
	return &plan{
		encode: func(e *Encoder, v reflect.Value) { e.name(v.String()) },
		decode: func(d *Decoder, v reflect.Value) { v.SetString(d.name()) },
		least:  1, shape: "name",
	}
}

// newPlans returns plans that use a link session's tables.
func newPlans() *plans {
	p := &plans{made: map[reflect.Type]*plan{}, session: true}
	p.made[reflect.TypeFor[api.BrokerID]()] = namePlan()
	p.made[reflect.TypeFor[api.Epoch]()] = &plan{
		encode: func(e *Encoder, v reflect.Value) { e.epoch(epochOf(v)) },
		decode: func(d *Decoder, v reflect.Value) { setEpoch(v, d.epoch()) },
		least:  1, shape: "epoch",
	}
	p.made[reflect.TypeFor[api.Session]()] = p.made[reflect.TypeFor[api.Epoch]()]
	p.made[reflect.TypeFor[api.Key]()] = special((*Encoder).key, (*Decoder).key, "key")
	p.made[reflect.TypeFor[[]api.BrokerID]()] = special((*Encoder).path, (*Decoder).path, "path")
	inner := p.structure(reflect.TypeFor[api.Reading]())
	p.made[reflect.TypeFor[*api.Reading]()] = &plan{
		encode: func(e *Encoder, v reflect.Value) { e.reading(v.Interface().(*api.Reading)) },
		decode: func(d *Decoder, v reflect.Value) { v.Set(reflect.ValueOf(d.reading())) },
		least:  1, shape: "reading", parts: inner.parts,
	}
	p.made[reflect.TypeFor[api.RegistryMessage]()] = p.union("registry", registryTypes)
	return p
}

// special is the plan of a type with methods of its own in Encoder and Decoder.
func special[T any](encode func(*Encoder, *T), decode func(*Decoder, *T), shape string) *plan {
	return &plan{
		encode: func(e *Encoder, v reflect.Value) { encode(e, v.Addr().Interface().(*T)) },
		decode: func(d *Decoder, v reflect.Value) { decode(d, v.Addr().Interface().(*T)) },
		least:  1, shape: shape,
	}
}

// of returns the plan of a type. The overlay's types do not contain themselves.
func (p *plans) of(t reflect.Type) *plan {
	if made := p.made[t]; made != nil {
		return made
	}
	made := p.make(t)
	p.made[t] = made
	return made
}

func (p *plans) make(t reflect.Type) *plan {
	switch t.Kind() {
	case reflect.Bool:
		return &plan{
			encode: func(e *Encoder, v reflect.Value) { e.b = appendBool(e.b, v.Bool()) },
			decode: func(d *Decoder, v reflect.Value) { v.SetBool(d.bool()) },
			least:  1, shape: "bool",
		}
	case reflect.Uint64, reflect.Uint32, reflect.Uint16, reflect.Uint8:
		limit := ^uint64(0) >> (64 - t.Bits())
		return &plan{
			encode: func(e *Encoder, v reflect.Value) { e.b = cborhead.AppendHead(e.b, cborhead.Uint, v.Uint()) },
			decode: func(d *Decoder, v reflect.Value) { v.SetUint(d.uint(limit)) },
			least:  1, shape: t.Kind().String(),
		}
	case reflect.Int, reflect.Int64:
		return &plan{
			encode: func(e *Encoder, v reflect.Value) { e.b = appendInt(e.b, v.Int()) },
			decode: func(d *Decoder, v reflect.Value) { v.SetInt(d.int(t.Bits())) },
			least:  1, shape: "int64",
		}
	case reflect.Float64:
		return &plan{
			encode: func(e *Encoder, v reflect.Value) { e.b = appendFloat(e.b, v.Float()) },
			decode: func(d *Decoder, v reflect.Value) { v.SetFloat(d.float()) },
			least:  5, shape: "float64",
		}
	case reflect.String:
		return &plan{
			encode: func(e *Encoder, v reflect.Value) { e.b = cborhead.AppendText(e.b, v.String()) },
			decode: func(d *Decoder, v reflect.Value) { v.SetString(d.text()) },
			least:  1, shape: "text",
		}
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return &plan{
				encode: func(e *Encoder, v reflect.Value) { e.bytes(v.Bytes()) },
				decode: func(d *Decoder, v reflect.Value) { v.SetBytes(d.bytes()) },
				least:  1, shape: "bytes",
			}
		}
		return p.slice(t)
	case reflect.Map:
		return p.textMap(t)
	case reflect.Pointer:
		return p.pointer(t)
	case reflect.Struct:
		return p.structure(t)
	}
	panic(fmt.Sprintf("frame: no format for a %v", t)) // a type that the overlay does not have
}

func (p *plans) slice(t reflect.Type) *plan {
	inner := p.of(t.Elem())
	size := int(t.Elem().Size())
	return &plan{
		encode: func(e *Encoder, v reflect.Value) {
			if v.IsNil() {
				e.b = append(e.b, cborhead.Null)
				return
			}
			n := v.Len()
			e.b = cborhead.AppendHead(e.b, cborhead.Array, uint64(n))
			for i := range n {
				inner.encode(e, v.Index(i))
			}
		},
		decode: func(d *Decoder, v reflect.Value) {
			if d.null() {
				return
			}
			n := d.length(inner.least, size)
			v.Set(reflect.MakeSlice(t, n, n))
			for i := 0; i < n && d.err == nil; i++ {
				inner.decode(d, v.Index(i))
			}
		},
		least: 1, shape: "[]" + inner.shape, parts: inner.parts,
	}
}

// pointer is the plan of what may be missing; subscriptions never are.
func (p *plans) pointer(t reflect.Type) *plan {
	inner := p.of(t.Elem())
	required := t == reflect.TypeFor[*api.Subscription]()
	return &plan{
		encode: func(e *Encoder, v reflect.Value) {
			if v.IsNil() {
				e.b = append(e.b, cborhead.Null)
				return
			}
			inner.encode(e, v.Elem())
		},
		decode: func(d *Decoder, v reflect.Value) {
			if d.null() {
				if required {
					d.fail("a %s is missing", t.Elem().Name())
				}
				return
			}
			d.charge(int(t.Elem().Size()))
			v.Set(reflect.New(t.Elem()))
			inner.decode(d, v.Elem())
		},
		least: 1, shape: "*" + inner.shape, parts: inner.parts,
	}
}

// textMap is the plan of a map from text to text: an array of names and values
// in turn, by name.
func (p *plans) textMap(t reflect.Type) *plan {
	if t != reflect.TypeFor[map[string]string]() {
		panic(fmt.Sprintf("frame: no format for a %v", t))
	}
	return &plan{
		encode: func(e *Encoder, v reflect.Value) { e.textMap(v.Interface().(map[string]string)) },
		decode: func(d *Decoder, v reflect.Value) { v.Set(reflect.ValueOf(d.textMap())) },
		least:  1, shape: "map",
	}
}

// union is the plan of an interface whose values are pointers to the types:
// the type's number, then its fields.
func (p *plans) union(name string, types Types) *plan {
	var parts []field
	numbers := map[reflect.Type]uint64{}
	sorted := sorting.Keys(types)
	size := sorted[len(sorted)-1] + 1
	inner, known := make([]*plan, size), make([]reflect.Type, size)
	for _, n := range sorted {
		t := types[n]
		numbers[reflect.PointerTo(t)], inner[n], known[n] = n, p.of(t), t
		parts = append(parts, field{plan: inner[n], number: int(n), name: t.Name()})
	}
	return &plan{
		encode: func(e *Encoder, v reflect.Value) {
			v = v.Elem()
			if !v.IsValid() || v.IsNil() {
				e.fail("%s: there is none", name)
				return
			}
			n, ok := numbers[v.Type()]
			if !ok {
				e.fail("%s: no format for a %v", name, v.Type())
				return
			}
			e.b = cborhead.AppendHead(append(e.b, cborhead.Array|2), cborhead.Uint, n)
			inner[n].encode(e, v.Elem())
		},
		decode: func(d *Decoder, v reflect.Value) {
			d.array(2, name)
			n := d.uint(math.MaxUint64)
			if d.err != nil {
				return
			}
			if n >= size || known[n] == nil {
				d.fail("%s: unknown type %d", name, n)
				return
			}
			d.charge(int(known[n].Size()))
			value := reflect.New(known[n])
			inner[n].decode(d, value.Elem())
			v.Set(value)
		},
		least: 2 + 1, shape: "union", parts: parts,
	}
}

// An api.Session is named by an epoch, and written as one.
func epochOf(v reflect.Value) api.Epoch {
	if epoch, ok := v.Addr().Interface().(*api.Epoch); ok {
		return *epoch
	}
	return api.Epoch(*v.Addr().Interface().(*api.Session))
}

func setEpoch(v reflect.Value, epoch api.Epoch) {
	switch at := v.Addr().Interface().(type) {
	case *api.Epoch:
		*at = epoch
	case *api.Session:
		*at = api.Session(epoch)
	}
}
