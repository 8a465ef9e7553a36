//go:build linux && !quick

package manual

import (
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"callboard/internal/metric"
	"callboard/internal/metric/metrictest"
	"callboard/internal/testing/systemtest"
)

func TestAlertRules(t *testing.T) {
	promtool := systemtest.Tool(t, "../../../../..", "promtool")
	says(t, nil, promtool, "check", "rules", "docs/examples/alerts.yml")
	says(t, nil, promtool, "test", "rules", "cmd/callboard/internal/e2e/manual/testdata/alerts_test.yml")
}

// TestAlertMetrics checks that the metrics in the rules and the operations page exist,
// which promtool cannot know.
func TestAlertMetrics(t *testing.T) {
	systemtest.Require(t)
	scrape := httptest.NewRecorder()
	metric.New().Handler(nil).ServeHTTP(scrape, httptest.NewRequest("GET", "/metrics", nil))
	process, err := metrictest.Parse(scrape.Body.String())
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{}
	for _, f := range process {
		exists[f.Name] = true
	}
	for _, m := range declaredMetrics(t) {
		exists[m.name] = true
	}
	names := regexp.MustCompile(`\b(callboard|process)_\w+`)
	for _, file := range []string{"examples/alerts.yml", "6-brokers/operations.md"} {
		text, err := os.ReadFile("../../../../../docs/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names.FindAllString(string(text), -1) {
			if !exists[strings.TrimSuffix(name, "_bucket")] {
				t.Errorf("%s uses the unknown metric %s", file, name)
			}
		}
	}
}
