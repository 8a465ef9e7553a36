package fault

import (
	"fmt"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                "expected KIND:DEVICE",
		"drop:laser":      "expected KIND:DEVICE",
		"melt:laser@1":    "unknown kind",
		"drop:@1":         "not a device pattern",
		"drop:/laser@1":   "not a device pattern",
		"drop:[@1":        "not a device pattern",
		"drop:laser@-1":   "not a time span",
		"drop:laser@1-":   "not a time span",
		"drop:laser@NaN":  "not a time span",
		"drop:laser@2-2":  "an end after its start",
		"drop:laser@2--3": "an end after its start",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("freeze:laser@5-8")
	f.Add("lag:lab/r*/laser:0@0.5")
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(parsed.String()); err != nil || again != parsed {
			t.Errorf("%q became %v, then %v: %v", text, parsed, again, err)
		}
	})
}

// At second N, the device measures N m. Each delivery is shown as STAMP=RANGE.
func TestInjector(t *testing.T) {
	for texts, want := range map[string]string{
		"drop:*@2-4":                 "[1=1][][][4=4][5=5][6=6]",
		"freeze:*@3-5":               "[1=1][2=2][2=2][2=2][5=5][6=6]",
		"freeze:*@0":                 "[1=1][1=1][1=1][1=1][1=1][1=1]",
		"lag:*@2-6":                  "[1=1][][2=2][][3=3][4=4 5=5 6=6]",
		"invalid:*@2-3":              "[1=1][2=NaN][3=3][4=4][5=5][6=6]",
		"invalid:*@2-3 freeze:*@3-4": "[1=1][2=NaN][2=NaN][4=4][5=5][6=6]",
		"lag:*@1 drop:*@4-5":         "[][1=1][][][][3=3]",
	} {
		var faults []Fault
		for text := range strings.FieldsSeq(texts) {
			f, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			faults = append(faults, f)
		}
		injector := NewInjector(faults)
		scan := &iface.RangerDataRange{Ranges: make([]float64, 1)}
		got := ""
		for now := 1.0; now <= 6; now++ {
			scan.Ranges[0] = now
			delivered, err := injector.Apply(now, []player.Reading{{Time: now, Payload: scan}})
			if err != nil || scan.Ranges[0] != now {
				t.Fatalf("%s: the input is %v: %v", texts, scan, err)
			}
			var shown []string
			for _, r := range delivered {
				shown = append(shown, fmt.Sprint(r.Time, "=", r.Payload.(*iface.RangerDataRange).Ranges[0]))
			}
			got += fmt.Sprint(shown)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", texts, got, want)
		}
	}
}
