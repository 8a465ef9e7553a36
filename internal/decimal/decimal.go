// Package decimal formats the numbers that sensors usually give, several times as fast as
// strconv. With strconv, ranges are the largest part of a notification's cost.
package decimal

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strconv"
)

// powers are those of ten.
var powers = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

const zeros = 0x3030303030303030 // eight times '0'

// Append is strconv.AppendFloat(dst, f, 'f', -1, 64) for magnitudes from 2⁻¹¹ to below 2⁴⁹,
// whose fraction fits in 64 bits. For other numbers it appends nothing and reports false.
func Append(dst []byte, f float64) ([]byte, bool) {
	word := math.Float64bits(f)
	k := 1075 - uint(word>>52&0x7ff) // |f| is m·2⁻ᵏ
	if k < 4 || k > 63 {
		return dst, false
	}
	m := word&(1<<52-1) | 1<<52
	if f < 0 {
		dst = append(dst, '-')
	}
	if whole := m >> k; whole < 10 {
		dst = append(dst, '0'+byte(whole))
	} else {
		dst = strconv.AppendUint(dst, whole, 10)
	}
	fraction := m << (64 - k)
	if fraction == 0 {
		return dst, true
	}
	digits, places := shortest(fraction, k)
	for dst = append(dst, '.'); places > 16; places-- {
		dst = append(dst, '0'+byte(digits/powers[places-1]))
		if digits %= powers[places-1]; digits == 0 {
			return dst, true
		}
	}
	digits *= powers[16-places]
	first, second := eightDigits(digits/1e8), eightDigits(digits%1e8)
	dst = slices.Grow(dst, 16)
	binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, first), second)
	if second == zeros {
		return dst[:len(dst)+8-bits.LeadingZeros64(first^zeros)/8], true
	}
	return dst[:len(dst)+16-bits.LeadingZeros64(second^zeros)/8], true
}

// shortest returns the fraction, given in units of 2⁻⁶⁴, as digits·10^−places.
//
// Decimals within 2⁻ᵏ⁻¹ read back as the same float64. places is the least number at which
// that interval always holds one. With a place less it holds at most one, which is then the
// shortest. The choice has no branch, because it cannot be predicted.
func shortest(fraction uint64, k uint) (digits uint64, places uint) {
	less := k * 1233 >> 12 // ⌊k·log₁₀2⌋
	digits, rest := bits.Mul64(fraction, powers[less])
	last, below := bits.Mul64(rest, 10)
	_, up := bits.Add64(below, 1<<63-1, last&1) // to the nearest, a tie to even
	slack := powers[less] << ((63 - k) & 63)
	reach, next := bits.Add64(rest, slack, 0)
	_, shorter := bits.Sub64(reach, 2*slack, 0)
	return (digits+next)*10 + (last+up)&(shorter-1), less + 1
}

// eightDigits returns the eight decimal digits of n < 10⁸ as characters, the
// first in the lowest byte. It halves all parts at once: into two of four
// digits, four of two and eight of one; a part's quotient by 100 or 10 is a
// product and a shift.
func eightDigits(n uint64) uint64 {
	fours := n/10000 | n%10000<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000_007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x0f_000f_000f_000f
	return zeros + (tens | (twos-10*tens)<<8)
}
