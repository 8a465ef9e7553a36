package clientcmd

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

func TestWideWatchKeepsEveryElement(t *testing.T) {
	for name, test := range map[string]struct {
		values   []string
		want     []string // the lines, without the columns that every table has
		warnings int
	}{
		"shorter":       {[]string{`[1,2]`, `[3]`, `[]`}, []string{"r[0],r[1]", "1,2", "3,", ","}, 0},
		"longer":        {[]string{`[1,2]`, `[3,4,5]`, `[6,7,null]`}, []string{"r[0],r[1]", "1,2", `3,"[4,5]"`, `6,"[7,null]"`}, 1},
		"late":          {[]string{`null`, `[]`, `[1,2]`}, []string{"r[0],r[1]", ",", ",", "1,2"}, 0},
		"too late":      {[]string{`null`, `null`, `null`, `[1,2]`}, []string{"r", "", "", "", `"[1,2]"`}, 1},
		"not only list": {[]string{`["=a",null]`, `"[1,2]"`}, []string{"r[0],r[1]", "'=a,", `"[1,2]",`}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			warnings := 0
			format := cmdclient.NotificationTable{Columns: []string{"r"}, DefersValues: true}
			w := &wideWatch{
				out: &out, format: format, table: cmdclient.NewWideTable(format.Columns), maxWaiting: 2,
				warned: map[string]bool{}, warn: func(string) { warnings++ },
			}
			for _, value := range test.values {
				n := &protocol.Notify{Subscriptions: []protocol.Matched{{Values: []byte(`{"r":` + value + `}`)}}}
				if err := w.print(format.AppendRows(nil, n)); err != nil {
					t.Fatal(err)
				}
			}
			var got []string
			for line := range strings.Lines(out.String()) {
				got = append(got, strings.SplitN(strings.TrimSuffix(line, "\n"), ",", 8)[7])
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Error(diff)
			}
			if warnings != test.warnings {
				t.Errorf("got %d warnings, want %d", warnings, test.warnings)
			}
		})
	}
}
