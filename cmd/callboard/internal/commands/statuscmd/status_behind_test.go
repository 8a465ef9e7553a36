package statuscmd

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestStatusSaysHowFarABrokerIsBehind(t *testing.T) {
	for state, want := range map[string]struct {
		warning  string
		problems int
	}{
		`{"seconds": 9.5, "worst": 12}`:  {"the broker is at least 9.5 s behind", 1},
		`{"worst": 12, "caught_up": 30}`: {"the broker caught up 30 s ago; it was at least 12 s behind", 0},
	} {
		var n network
		if err := json.Unmarshal([]byte(`[{"id": "b1", "source": "s", "behind": `+state+`}]`), &n.brokers); err != nil {
			t.Fatal(err)
		}
		warnings := fmt.Sprint(warningTable(n.brokers, nil).Rows)
		if problems := problemTable(n).Rows; !strings.Contains(warnings, want.warning) || len(problems) != want.problems {
			t.Errorf("%s: warnings %s, problems %v", state, warnings, problems)
		}
	}
}
