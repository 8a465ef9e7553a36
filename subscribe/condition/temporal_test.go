package condition

import (
	"strings"
	"testing"
)

func TestTemporalHelpAndWarnings(t *testing.T) {
	warnings := map[string]string{
		"time - laser.time > 2":                   "`age(laser)`",
		"time - laser.time > 2 && age(sonar) > 1": "",
		"max_over(position.yaw, 5) > 90":          "`deg(90)`",
	}
	for _, e := range temporalExamples {
		warnings[e.Condition] = ""
	}
	c, _ := New(Config{})
	for text, want := range warnings {
		p, problem := c.Condition(text)
		if problem != nil {
			t.Fatalf("%s: %v", text, problem)
		}
		if got := p.Warnings(); (len(got) == 0) != (want == "") || want != "" && !strings.Contains(got[0].Message, want) {
			t.Errorf("%s: warnings %v, want %q", text, got, want)
		}
	}
}
