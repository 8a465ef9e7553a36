package protocol

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"
)

// maxDepth is how deep JSON may be, as encoding/json has it.
const maxDepth = 10_000

// Valid reports what json.Valid does, several times as fast: texts are passed over
// many bytes at a time, and most of what comes is texts and numbers.
func Valid(text []byte) bool {
	end, ok := validValue(text, skipBlanks(text, 0), 0)
	return ok && skipBlanks(text, end) == len(text)
}

// members reports whether text is an object in JSON. It calls found for each member, in
// order, up to the first fault.
func members(text []byte, found func(name, value []byte)) bool {
	i := skipBlanks(text, 0)
	if i == len(text) || text[i] != '{' {
		return false
	}
	end, ok := validMembers(text, skipBlanks(text, i+1), 1, found)
	return ok && skipBlanks(text, end) == len(text)
}

// Members reports whether text is a JSON object. It calls found for each member, in order, up to
// the first fault. Names are decoded as encoding/json does it. Values are parts of text.
func Members(text []byte, found func(name string, value []byte)) bool {
	return members(text, func(name, value []byte) {
		if !utf8.Valid(name) {
			name = []byte(string([]rune(string(name)))) // each invalid byte becomes U+FFFD
		}
		found(string(name), slices.Clip(value))
	})
}

// validValue returns where the value ends that begins at i, if it is one.
func validValue(text []byte, i, depth int) (end int, ok bool) {
	if i >= len(text) || depth > maxDepth {
		return i, false
	}
	switch c := text[i]; {
	case c == '"':
		return validText(text, i+1)
	case c == '{':
		return validMembers(text, skipBlanks(text, i+1), depth+1, nil)
	case c == '[':
		return validElements(text, skipBlanks(text, i+1), depth+1)
	case c == '-' || isDigit(c):
		return validNumber(text, i)
	}
	for _, word := range [...]string{"true", "false", "null"} {
		if end := i + len(word); end <= len(text) && string(text[i:end]) == word {
			return end, true
		}
	}
	return i, false
}

func validMembers(text []byte, i, depth int, found func(name, value []byte)) (end int, ok bool) {
	if i < len(text) && text[i] == '}' {
		return i + 1, depth <= maxDepth
	}
	for i < len(text) && text[i] == '"' {
		from := i
		if i, ok = validText(text, i+1); !ok {
			return i, false
		}
		name := text[from:i]
		if i = skipBlanks(text, i); i >= len(text) || text[i] != ':' {
			return i, false
		}
		from = skipBlanks(text, i+1)
		if i, ok = validValue(text, from, depth); !ok {
			return i, false
		}
		if found != nil {
			found(unquoted(name), text[from:i])
		}
		if i = skipBlanks(text, i); i >= len(text) || text[i] != ',' {
			return i + 1, i < len(text) && text[i] == '}'
		}
		i = skipBlanks(text, i+1)
	}
	return i, false
}

func validElements(text []byte, i, depth int) (end int, ok bool) {
	if i < len(text) && text[i] == ']' {
		return i + 1, depth <= maxDepth
	}
	for {
		if i, ok = validValue(text, i, depth); !ok {
			return i, false
		}
		if i = skipBlanks(text, i); i >= len(text) || text[i] != ',' {
			return i + 1, i < len(text) && text[i] == ']'
		}
		i = skipBlanks(text, i+1)
	}
}

// validText returns the end of the text whose opening quote is before i.
func validText(text []byte, i int) (end int, ok bool) {
	for {
		if i = skipPlain(text, i); i >= len(text) {
			return i, false
		}
		switch text[i] {
		case '"':
			return i + 1, true
		case '\\':
			if i+1 >= len(text) {
				return i, false
			}
			switch text[i+1] {
			case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
				i += 2
			case 'u':
				if i+6 > len(text) || !isHex(text[i+2]) || !isHex(text[i+3]) || !isHex(text[i+4]) || !isHex(text[i+5]) {
					return i, false
				}
				i += 6
			default:
				return i, false
			}
		default: // a control character
			return i, false
		}
	}
}

// skipPlain returns where the next quote, backslash or control character is.
func skipPlain(text []byte, i int) int {
	for long := i + 32; i+8 <= len(text); i += 8 {
		if i == long { // most texts are shorter
			if i += plainBlocks(text[i:]); i+8 > len(text) {
				break
			}
		}
		if found := special(text[i:]); found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for i < len(text) && text[i] >= ' ' && text[i] != '"' && text[i] != '\\' {
		i++
	}
	return i
}

// plainBlocks returns how many bytes text begins with that are no quote, backslash or
// control character, in whole blocks of 32.
func plainBlocks(text []byte) int {
	rest := text
	for len(rest) >= 32 && special(rest)|special(rest[8:])|special(rest[16:])|special(rest[24:]) == 0 {
		rest = rest[32:]
	}
	return len(text) - len(rest)
}

// special returns 0 if none of the first eight bytes is a quote, a backslash or a control
// character. Else its lowest bit is in the first that is.
func special(b []byte) uint64 {
	w := binary.LittleEndian.Uint64(b)
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	// With its bit 1 turned, a quote is the next after the control characters.
	return (((w ^ ones*2) - ones*(' '+1)) | ((w ^ ones*'\\') - ones)) &^ w & highs
}

func validNumber(text []byte, i int) (end int, ok bool) {
	if text[i] == '-' {
		i++
	}
	switch {
	case i < len(text) && text[i] == '0':
		i++
	default:
		if i, ok = digits(text, i); !ok {
			return i, false
		}
	}
	if i < len(text) && text[i] == '.' {
		if i, ok = digits(text, i+1); !ok {
			return i, false
		}
	}
	if i < len(text) && (text[i] == 'e' || text[i] == 'E') {
		if i++; i < len(text) && (text[i] == '+' || text[i] == '-') {
			i++
		}
		return digits(text, i)
	}
	return i, true
}

// digits returns the end of one or more digits.
func digits(text []byte, i int) (end int, ok bool) {
	from := i
	for ; i+8 <= len(text); i += 8 {
		if found := nonDigits(text[i:]); found != 0 {
			i += bits.TrailingZeros64(found) / 8
			return i, i > from
		}
	}
	for i < len(text) && isDigit(text[i]) {
		i++
	}
	return i, i > from
}

// nonDigits returns 0 if the first eight bytes are digits. Otherwise its lowest bit is in the
// first byte that is not.
func nonDigits(b []byte) uint64 {
	w := binary.LittleEndian.Uint64(b)
	const ones = 0x0101010101010101
	belowZero := w - ones*'0'
	aboveNine := w + ones*(0x7f-'9')
	return (belowZero | aboveNine) & (ones * 0x80)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isHex(c byte) bool { return isDigit(c) || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F' }
