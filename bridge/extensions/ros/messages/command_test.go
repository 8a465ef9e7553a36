package messages

import (
	"fmt"
	"strings"
	"testing"
)

func TestCommandFromJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{}`:                           "<nil>",
		`{"header":null}`:              "<nil>",
		`{"pose":{"pose":null}}`:       "pose.pose: null",
		`{"pose":{"covariance":null}}`: "pose.covariance: null",
		`{"pose":{"covariance":[` + strings.Repeat("0,", 35) + `null]}}`: "pose.covariance[35]: null",
	} {
		_, err := Lookup("geometry_msgs/PoseWithCovarianceStamped").CommandFromJSON([]byte(text), Stamp{})
		if !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
