package protocol

import (
	"encoding/json"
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
	good := fields != nil
	if !good || !members(text, func(name, value []byte) {
		for i := range fields {
			if fields[i] == string(name) {
				good = good && unmarshalField(v.Field(i).Addr().Interface(), value)
				return
			}
		}
	}) || !good {
		return json.Unmarshal(text, to) // or says what is wrong
	}
	return nil
}

// fieldNames are those of types that were read already; nil for what is left to
// encoding/json.
var fieldNames sync.Map // reflect.Type → []string

func readableFields(t reflect.Type) []string {
	if known, found := fieldNames.Load(t); found {
		return known.([]string)
	}
	var all []string
	if t.Kind() == reflect.Struct && !reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		for field := range t.Fields() {
			name := jsonName(field)
			if name == "" || field.Anonymous {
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
	case *float64:
		if isDigit(first) || first == '-' {
			*to, err = strconv.ParseFloat(string(value), 64)
			return err == nil
		}
	}
	return json.Unmarshal(value, field) == nil
}
