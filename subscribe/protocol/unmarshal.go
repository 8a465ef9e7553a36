package protocol

import (
	"encoding/json"
	"math/bits"
	"reflect"
	"strconv"
	"sync"
	"unicode/utf8"
)

// Unmarshal decodes a message into a struct as json.Unmarshal does, in one pass over
// what is plain: texts, numbers, truths and raw values. These are parts of text, which
// must stay as it is. Names are those of the tags, to the letter. After an error the
// struct may be filled in part.
func Unmarshal(text []byte, to any) error {
	v := reflect.ValueOf(to).Elem()
	fields := readableFields(v.Type())
	good, seen := fields != nil, uint64(0)
	if good && members(text, func(name, value []byte) {
		for i := range fields {
			if good && fields[i] == string(name) && len(name) > 0 {
				good = seen&(1<<i) == 0 && unmarshalField(v.Field(i).Addr().Interface(), value)
				seen |= 1 << i
				return
			}
		}
	}) && good {
		return nil
	}
	for ; seen != 0; seen &= seen - 1 { // encoding/json would write over the text that these are parts of
		switch field := v.Field(bits.TrailingZeros64(seen)); field.Interface().(type) {
		case json.RawMessage, []Matched:
			field.SetZero()
		}
	}
	return json.Unmarshal(text, to) // or says what is wrong
}

// fieldNames are those of types that were read already; nil for what is left to
// encoding/json. A field that is not sent has none.
var fieldNames sync.Map // reflect.Type → []string

func readableFields(t reflect.Type) []string {
	if known, found := fieldNames.Load(t); found {
		return known.([]string)
	}
	var all []string
	if t.Kind() == reflect.Struct && t.NumField() <= 64 && !reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		for field := range t.Fields() {
			name := jsonName(field)
			if field.Tag.Get("json") == "-" {
				name = ""
			} else if name == "" || field.Anonymous {
				all = nil
				break
			}
			all = append(all, name)
		}
	}
	fieldNames.Store(t, all)
	return all
}

// unmarshalField decodes a value that is valid; false: it is not of that type.
func unmarshalField(field any, value []byte) bool {
	var err error
	first := value[0]
	switch to := field.(type) {
	case *json.RawMessage:
		*to = value[:len(value):len(value)]
		return true
	case json.Unmarshaler:
		return to.UnmarshalJSON(value) == nil
	case *string:
		if first == '"' && utf8.Valid(value) {
			*to = word(unquoted(value))
			return true
		}
	case *bool:
		if first == 't' || first == 'f' {
			*to = first == 't'
			return true
		}
	case **bool:
		if first == 't' || first == 'f' {
			*to = new(first == 't')
			return true
		}
	case *uint64:
		if isDigit(first) {
			*to, err = strconv.ParseUint(string(value), 10, 64)
			return err == nil
		}
	case *int:
		if isDigit(first) {
			*to, err = strconv.Atoi(string(value))
			return err == nil
		}
	case *[]Matched: // nearly always of one
		var one Matched
		if inner := value[min(1, len(value)-1) : len(value)-1]; first == '[' && *to == nil && members(inner, nil) {
			err = Unmarshal(inner, &one)
			*to = []Matched{one}
			return err == nil
		}
	case *float64:
		if isDigit(first) || first == '-' {
			*to, err = strconv.ParseFloat(string(value), 64)
			return err == nil
		}
	}
	return json.Unmarshal(value, field) == nil
}
