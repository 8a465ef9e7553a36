package bags_test

import (
	"testing"

	"callboard/bridge/extensions/ros/bags"
)

func TestSurveyKeepsTheIndex(t *testing.T) {
	f, err := bags.Open("../../../../testdata/bags/sensors.bag")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	x, err := f.Index(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	survey, err := f.Survey(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if survey.Index() != x || f.KnownIndex() != x {
		t.Error("the index was replaced")
	}
}
