// Package phrase formats counts, numbers and names for people to read.
package phrase

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"callboard/internal/sorting"
)

// Plural returns a count with its noun, such as "1 robot" or "2 robots".
func Plural(n int, word string) string {
	if n == 1 {
		return "1 " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}

// maxListed is the number of names that List shows.
const maxListed = 8

// List joins the distinct names in order, and abbreviates a long list. It modifies names.
func List(names []string) string {
	sorting.Sort(names)
	names = slices.Compact(names)
	if more := len(names) - maxListed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// Number formats an integer with all its digits, because it may be an identifier. Other values
// get at most three decimals, or an exponent if they are very small or large.
func Number(v float64) string {
	const exact = 1 << 53 // above it not every integer is a float64
	switch a := math.Abs(v); {
	case v == math.Trunc(v) && a <= exact:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case a < 0.0005 || a >= 1e9:
		return strconv.FormatFloat(v, 'g', 4, 64)
	}
	text := strings.TrimRight(strconv.FormatFloat(v, 'f', 3, 64), "0")
	return strings.TrimSuffix(text, ".")
}

// Cut truncates text to width characters, including an ellipsis. It cuts between words if that
// keeps more than half of the width.
func Cut(text string, width int) string {
	if utf8.RuneCountInString(text) <= width {
		return text
	}
	kept := []rune(text)[:max(width-1, 0)]
	for i := len(kept); i > width/2 && i > 0; i-- {
		if kept[i-1] == ' ' {
			return string(kept[:i]) + "…"
		}
	}
	return string(kept) + "…"
}

// Compare orders strings naturally, so that r2 comes before r10.
func Compare(a, b string) int {
	i, j := 0, 0
	for i < len(a) && j < len(b) {
		m, n := digits(a[i:]), digits(b[j:])
		if m > 0 && n > 0 {
			x, y := strings.TrimLeft(a[i:i+m], "0"), strings.TrimLeft(b[j:j+n], "0")
			if order := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); order != 0 {
				return order
			}
			i, j = i+m, j+n
			continue
		}
		if a[i] != b[j] {
			return cmp.Compare(a[i], b[j])
		}
		i, j = i+1, j+1
	}
	return cmp.Or(cmp.Compare(len(a)-i, len(b)-j), cmp.Compare(a, b))
}

// digits returns the number of leading digits.
func digits(text string) (n int) {
	for n < len(text) && text[n] >= '0' && text[n] <= '9' {
		n++
	}
	return n
}
