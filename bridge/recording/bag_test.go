package recording_test

import (
	"strings"
	"testing"

	"callboard/bridge/recording"
)

func TestOpenRefusesBags(t *testing.T) {
	for _, name := range []string{"sensors.bag", "breach.mcap", "topics.db3"} {
		_, err := recording.Open("../../testdata/bags/" + name)
		if err == nil || !strings.Contains(err.Error(), name+": this is a ROS bag") {
			t.Errorf("%s: got the error %v, want one that names the file as a ROS bag", name, err)
		}
	}
}
