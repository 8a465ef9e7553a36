package timepoint

import (
	"fmt"
	"strings"
	"testing"
)

func TestResolve(t *testing.T) {
	late := []Span{{First: 17, Last: 57, Step: 0.1}}
	simulated := []Span{{First: 0.1, Last: 30, Step: 0.1}}
	unix := []Span{{First: 1.7e9, Last: 1.7e9 + 60, Step: 0.1}}
	for _, c := range []struct {
		worlds         []Span
		from, to, want string
	}{
		{late, "19", "21", "@19 @21 with a note"},
		{late, "50", "55", "@50 @55"},
		{late, "17", "", "@17 with a note"},
		{late, "5", "10", "+5 +10"},
		{late, "5", "", "+5"},
		{late, "", "60", "+60"},
		{late, "+19", "21s", "+19 +21"},
		{late, "@5", "+1m", "@5 +60"},
		{late, "+1", "21", "+1 @21 with a note"},
		{late, "5", "20", "refused"},
		{late, "20", "60", "refused"},
		{late, "5", "60", "refused"},
		{simulated, "0", "10", "@0 @10"},
		{simulated, "20", "100", "@20 @100"},
		{simulated, "", "100", "+100"},
		{unix, "5", "10", "+5 +10"},
		{unix, "1700000005", "1700000010.5", "@1700000005 @1700000010.5"},
		{append(unix, late...), "60", "70", "+60 +70"},
		{append(unix, simulated...), "5", "10", "@5 @10 with a note"},
	} {
		var bounds []Bound
		for _, text := range []string{c.from, c.to} {
			if value, err := parse(text); err == nil {
				bounds = append(bounds, Bound{"from", value})
			}
		}
		points, note, err := Resolve(c.worlds, bounds...)
		var got []string
		for _, p := range points {
			got = append(got, map[bool]string{true: "@", false: "+"}[p.Absolute]+strings.TrimSuffix(fmt.Sprintf("%.1f", p.Seconds), ".0"))
		}
		if note != "" {
			got = append(got, "with a note")
		}
		if err != nil {
			got = []string{"refused"}
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("--from %q --to %q in %v: %s, want %s", c.from, c.to, c.worlds, text, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"21", "@21", "+21", "1m30s", "+1m", "-1", "@", "@nan", "inf", "1e400", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := parse(text)
		if err != nil {
			return
		}
		isFinite := v.Seconds-v.Seconds == 0
		if !v.Set || !isFinite || v.Absolute != strings.HasPrefix(text, "@") || !v.Absolute && v.Seconds < 0 || v.IsBare && text[0] == '+' {
			t.Errorf("%q is %+v", text, v)
		}
	})
}
