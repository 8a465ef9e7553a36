package playerlog_test

import (
	"os"
	"strings"
	"testing"

	"callboard/internal/charset"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"
)

func TestVariantsReadLikeTheOriginal(t *testing.T) {
	data, err := os.ReadFile("../../testdata/logs/two-robots-laser-sonar.log")
	if err != nil {
		t.Fatal(err)
	}
	log := string(data)
	utf16 := func(order unicode.Endianness, bom unicode.BOMPolicy) string {
		text, err := unicode.UTF16(order, bom).NewEncoder().String(log)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	want := told(t, log)
	for name, text := range map[string]string{
		"decimal comma":  strings.ReplaceAll(log, ".", ","),
		"host name":      strings.ReplaceAll(log, "16777343", "lab1.example"),
		"dotted address": strings.ReplaceAll(log, "16777343", "127.0.0.1"),
		"CR":             strings.ReplaceAll(log, "\n", "\r"),
		"BOM":            "\ufeff" + log,
		"UTF-16LE":       utf16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE":       utf16(unicode.BigEndian, unicode.UseBOM),
	} {
		if !cmp.Equal(want, told(t, text)) {
			t.Errorf("%s: the messages differ from the original", name)
		}
		if !cmp.Equal(byReader(t, strings.NewReader(text)), byBlocks(t, strings.NewReader(text))) {
			t.Errorf("%s: the blocks differ from the reader", name)
		}
	}
}

func TestUndecodableLinesAreErrors(t *testing.T) {
	const line = "1.000 lab 6665 aio 00 001 001 1 2.5\n"
	wide := strings.Join(strings.Split(line, ""), "\x00")
	for name, c := range map[string]struct{ text, want string }{
		"UTF-16LE without a mark": {wide + "\x00", "x.log:1:2: " + charset.NULMessage},
		"UTF-16BE without a mark": {"\x00" + wide, "x.log:1:1: " + charset.NULMessage},
		"lone surrogate":          {"\xff\xfe" + strings.Replace(wide, "b\x00", "\x00\xd8", 1) + "\x00", "x.log:1:9: " + charset.InvalidUTF16Message},
	} {
		if got := told(t, c.text); len(got) == 0 || got[0] != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if !cmp.Equal(byReader(t, strings.NewReader(c.text)), byBlocks(t, strings.NewReader(c.text))) {
			t.Errorf("%s: the blocks differ from the reader", name)
		}
	}
}

func TestOlderLayoutsAndSeparators(t *testing.T) {
	for line, want := range map[string]string{
		"2.000 h 1 position 00 1.500 1 2 3 4 5 6 1":       "position2d:0 at 1.5 &{Pos:{Px:1 Py:2 Pa:3} Vel:{Px:4 Py:5 Pa:6} Stall:1}",
		"2,000 h 1 laser 00 0,000 -1 1 2 2 0,5 0 3 1":     "at 2 &{MinAngle:-1 MaxAngle:1 Resolution:2 MaxRange:0 Ranges:[0.5 3] Intensity:[0 1]",
		"2.000 h 1 power 00 1.500 12.4":                   "Valid:1 Volts:12.4 Percent:0",
		"2.000 h 1 gps 00 1.500 0 1 2 3 4 5 6 7 8 9 4 11": "Quality:4 NumSats:11",
		"2.000 h 1 truth 00 1.500 1 2 3":                  `"truth" is not supported in a Player 1.x log`,
		"2.000 h 1 fiducial 00 1.500 1 7 1 2 3":           "layout of Player 1.5 is not supported",
		"1 0 1 localize 0 1 1 0 0 1 1 2 3 4 5 6 0.5":      "Cov:[4 5 6 NaN NaN NaN] Alpha:0.5",
		"1 0 1 aio 0 1 1 2 1,5e2 0,25000000000000000":     "[150 0.25]",
		"1 0 1 aio 0 1 1 1 1,234.5":                       `"1,234.5" has ',' between its digits`,
		"1.5;0;1;aio;0;1;1;1;2":                           `has ';' between its digits`,
	} {
		if got := told(t, line+"\n"); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
