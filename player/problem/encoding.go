package problem

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// DecodeText converts the contents of a text file to UTF-8 without a byte order
// mark, and names the encoding that it converted from. Anything else, such as plain
// UTF-8 or a binary key, is returned unchanged with an empty name.
func DecodeText(data []byte) (text []byte, encoding string) {
	if rest, found := bytes.CutPrefix(data, []byte("\ufeff")); found && utf8.Valid(rest) {
		return rest, "UTF-8 with a byte order mark"
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if text, ok := decodeUTF16(data, order); ok {
			return text, "UTF-16"
		}
	}
	return data, ""
}

// decodeUTF16 decodes data if it looks like UTF-16. Random bytes can start with a
// byte order mark, so a quarter of the characters must also be ASCII. Without the
// mark, three quarters must be.
func decodeUTF16(data []byte, order binary.ByteOrder) ([]byte, bool) {
	if len(data) == 0 || len(data)%2 != 0 {
		return nil, false
	}
	quarters := 3
	if order.Uint16(data) == 0xFEFF {
		data, quarters = data[2:], 1
	}
	count, ascii := len(data)/2, 0
	for i := range count {
		if unit := order.Uint16(data[2*i:]); unit >= '\t' && unit <= '~' {
			ascii++
		}
	}
	if 4*ascii < quarters*count {
		return nil, false
	}
	units := make([]uint16, count)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return []byte(string(utf16.Decode(units))), true
}
