package rosdef

import (
	"fmt"
	"math"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// AppendJSON appends the value as JSON. Integers are exact, and an array of
// bytes is an array of numbers. NaN, infinity and an invalid Value are null.
// Control characters are escaped, and invalid UTF-8 becomes U+FFFD.
func (v Value) AppendJSON(b []byte) []byte {
	switch v.Kind() {
	case Bool:
		return strconv.AppendBool(b, v.Bool())
	case Int:
		return strconv.AppendInt(b, v.Int(), 10)
	case Uint:
		return strconv.AppendUint(b, v.Uint(), 10)
	case Float:
		return appendFloat(b, v.Float(), 8*v.typ.width)
	case String:
		return appendString(b, v.Bytes())
	case Array:
		return v.appendElements(b)
	case Message:
		return v.appendFields(b)
	}
	return append(b, "null"...)
}

func (v Value) appendElements(b []byte) []byte {
	b = append(b, '[')
	n := v.Len()
	element := v.Index(0)
	for i := 0; i < n && element.typ != nil; i++ {
		if i > 0 {
			b = append(b, ',')
		}
		b = element.AppendJSON(b)
		element = element.Next()
	}
	return append(b, ']')
}

func (v Value) appendFields(b []byte) []byte {
	var r Reader
	v.open(&r)
	b = append(b, '{')
	for i, f := range v.typ.Fields {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, '"')
		b = append(b, f.Name...) // an identifier
		b = append(b, '"', ':')
		b = r.value(f.Type).AppendJSON(b)
		r.skip(f.Type)
	}
	return append(b, '}')
}

func appendFloat(b []byte, number float64, bits int) []byte {
	size := math.Abs(number)
	switch {
	case math.IsNaN(number) || math.IsInf(number, 0):
		return append(b, "null"...)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(b, number, 'e', -1, bits)
	}
	return strconv.AppendFloat(b, number, 'f', -1, bits)
}

func appendString(b, text []byte) []byte {
	b = append(b, '"')
	for _, r := range string(text) {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return append(b, '"')
}
