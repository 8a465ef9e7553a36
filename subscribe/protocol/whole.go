package protocol

import (
	"strconv"
	"strings"
)

// maxWholeDigits is the length of the largest 64-bit number.
const maxWholeDigits = 20

// PlainInteger rewrites a whole JSON number without its fraction and exponent, for
// strconv: "1.0" becomes "1", and "1.5e+3" becomes "1500". It never rounds. Any other
// JSON value, and a number of more than 20 digits, is returned unchanged.
func PlainInteger(value string) string {
	mantissa, isNegative := strings.CutPrefix(value, "-")
	if mantissa == "" || mantissa[0] < '0' || mantissa[0] > '9' {
		return value
	}
	exponent := "0"
	if at := strings.IndexAny(mantissa, "eE"); at >= 0 {
		exponent = mantissa[at+1:]
		mantissa = mantissa[:at]
	}
	integer, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(integer+fraction, "0")
	if digits == "" {
		return "0"
	}
	shift, err := strconv.ParseInt(exponent, 10, 32)
	if err != nil {
		return value
	}
	length := int64(len(digits)-len(fraction)) + shift // digits before the point
	digits = strings.TrimRight(digits, "0")
	if length < int64(len(digits)) || length > maxWholeDigits {
		return value
	}
	digits += strings.Repeat("0", int(length)-len(digits))
	if isNegative {
		return "-" + digits
	}
	return digits
}

// parseWhole parses a JSON value as an unsigned number of so many bits, in any notation.
func parseWhole(value []byte, bits int) (uint64, error) {
	if n, err := strconv.ParseUint(string(value), 10, bits); err == nil {
		return n, nil
	}
	return strconv.ParseUint(PlainInteger(string(value)), 10, bits)
}
