package condition

import (
	"fmt"
	"reflect"
	"strconv"

	"callboard/internal/sorting"
	"callboard/subscribe/view"
)

// appendAny appends a value that expr gave as AppendValue does.
func appendAny(dst []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(dst, "null"...)
	case bool:
		return strconv.AppendBool(dst, v)
	case int:
		return strconv.AppendInt(dst, int64(v), 10)
	case float64:
		return view.AppendFloat(dst, v)
	case string:
		return view.AppendString(dst, v)
	case []float64:
		return view.AppendFloats(dst, v)
	case datum:
		return v.appendJSON(dst)
	case view.View:
		return view.AppendText(dst, v)
	}
	list := reflect.ValueOf(v)
	if list.Kind() == reflect.Map {
		return appendMap(dst, list)
	}
	if list.CanUint() {
		return strconv.AppendUint(dst, list.Uint(), 10)
	}
	if list.Kind() != reflect.Slice {
		return append(dst, "null"...)
	}
	dst = append(dst, '[')
	for i := range list.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendAny(dst, list.Index(i).Interface())
	}
	return append(dst, ']')
}

// appendMap appends an object with sorted keys.
func appendMap(dst []byte, m reflect.Value) []byte {
	members := map[string]any{}
	for key, value := range m.Seq2() {
		members[fmt.Sprint(key)] = value.Interface()
	}
	dst = append(dst, '{')
	for i, key := range sorting.Keys(members) {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(view.AppendString(dst, key), ':')
		dst = appendAny(dst, members[key])
	}
	return append(dst, '}')
}

// JSONSchema returns the JSON Schema of what an expression selects. That of a text which
// does not compile says "an object".
func (c *Compiler) JSONSchema(expression string) map[string]any {
	var t Type
	if p, problem := c.Expression(expression); problem == nil {
		t = p.typ
	}
	return t.jsonSchema()
}

// jsonSchema names a type everywhere, also for the elements of an empty list: Lichtblick
// refuses a schema that leaves one open.
func (t Type) jsonSchema() map[string]any {
	switch t.base {
	case baseBool:
		return map[string]any{"type": "boolean"}
	case baseInt:
		return map[string]any{"type": "integer"}
	case baseFloat:
		return map[string]any{"type": "number"}
	case baseString:
		return map[string]any{"type": "string"}
	case baseList:
		return map[string]any{"type": "array", "items": t.element().jsonSchema()}
	case baseView:
		properties := map[string]any{}
		for _, a := range interfaces[t.kind].Attributes {
			properties[a.Name] = a.Type.jsonSchema()
		}
		return map[string]any{"type": "object", "properties": properties}
	}
	return map[string]any{"type": "object"}
}
