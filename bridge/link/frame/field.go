package frame

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
	"callboard/internal/sorting"
)

// maxField bounds field numbers, since each unused number below the highest costs a byte.
const maxField = 255

// unused is CBOR's undefined. It fills the position of a number that no field has.
const unused = 0xf7

// field is a numbered part of a struct or union.
type field struct {
	*plan
	number int
	name   string // in Go, for errors
	index  []int  // for reflect.Value.FieldByIndex
}

// structure returns the plan of a struct: an array with field number n at position n, counted from 1.
func (p *plans) structure(t reflect.Type) *plan {
	fields, name := p.fields(t, nil), t.Name()
	sorting.SortStableFunc(fields, func(a, b field) int { return a.number - b.number })
	var slots []*field // nil for an unused number
	for i, f := range fields {
		if f.number == len(slots) {
			panic(fmt.Sprintf("frame: %v: %s and %s both have the number %d", t, fields[i-1].name, f.name, f.number))
		}
		slots = append(slots, make([]*field, f.number-len(slots))...)
		slots[f.number-1] = &fields[i]
	}
	return &plan{
		encode: func(e *Encoder, v reflect.Value) {
			e.b = cborhead.AppendHead(e.b, cborhead.Array, uint64(len(slots)))
			for _, f := range slots {
				if f == nil {
					e.b = append(e.b, unused)
				} else {
					f.encode(e, v.FieldByIndex(f.index))
				}
			}
		},
		decode: func(d *Decoder, v reflect.Value) {
			count := d.fieldCount(name, len(slots), len(slots))
			for _, f := range slots[:count] {
				if f == nil {
					d.tag(unused, "an unused field")
				} else {
					f.decode(d, v.FieldByIndex(f.index))
				}
			}
		},
		least: 1, shape: "struct", parts: fields,
	}
}

// fieldCount reads the head of a struct, and returns its number of fields, or 0 after an error.
func (in *input) fieldCount(name string, least, most int) int {
	count := in.head(cborhead.Array, name)
	if count < uint64(least) || count > uint64(most) {
		in.fail("%s has %d fields; expected %d", name, count, most)
		return 0
	}
	return int(count)
}

// fields reads the wire tags of the struct at index path at. It panics on a missing or
// invalid tag, so that no field is left out by accident.
func (p *plans) fields(t reflect.Type, at []int) (all []field) {
	for i := 0; i < t.NumField(); i++ {
		f, index := t.Field(i), append(slices.Clone(at), i)
		tag := f.Tag.Get("wire")
		if tag == "" && f.Anonymous && f.Type.Kind() == reflect.Struct {
			all = append(all, p.fields(f.Type, index)...)
			continue
		}
		if tag == "-" || tag == "" && !f.IsExported() {
			continue
		}
		digits, option, _ := strings.Cut(tag, ",")
		number, err := strconv.Atoi(digits)
		if err != nil || number < 1 || number > maxField || !f.IsExported() {
			panic(fmt.Sprintf(`frame: %v.%s has the wire tag %q; expected an exported field with a number from 1 to %d, or "-"`, t, f.Name, tag, maxField))
		}
		next := field{number: number, name: f.Name, index: index}
		switch {
		case option == "":
			next.plan = p.of(f.Type)
		case option == "name" && f.Type.Kind() == reflect.String:
			next.plan = namePlan()
		case option == "epoch" && p.session && isEpoch(t, i):
			next.plan, next.index = epochFields(i), at
			i += 2
		default:
			panic(fmt.Sprintf("frame: %v.%s cannot have the wire option %q", t, f.Name, option))
		}
		all = append(all, next)
	}
	return all
}

// isEpoch reports whether three consecutive fields share a tag and have the types of an epoch's.
func isEpoch(t reflect.Type, at int) bool {
	epoch := reflect.TypeFor[api.Epoch]()
	if at+epoch.NumField() > t.NumField() {
		return false
	}
	for i := range epoch.NumField() {
		if a, b := t.Field(at+i), epoch.Field(i); a.Tag.Get("wire") != t.Field(at).Tag.Get("wire") || a.Type != b.Type {
			return false
		}
	}
	return true
}

// epochFields is the plan of a struct's fields that make an epoch.
func epochFields(at int) *plan {
	return &plan{
		encode: func(e *Encoder, v reflect.Value) {
			e.epoch(api.Epoch{
				Attachment: v.Field(at).Uint(), Edge: api.BrokerID(v.Field(at + 1).String()), Revision: v.Field(at + 2).Uint(),
			})
		},
		decode: func(d *Decoder, v reflect.Value) {
			epoch := d.epoch()
			v.Field(at).SetUint(epoch.Attachment)
			v.Field(at + 1).SetString(string(epoch.Edge))
			v.Field(at + 2).SetUint(epoch.Revision)
		},
		least: 1, shape: "epoch",
	}
}
