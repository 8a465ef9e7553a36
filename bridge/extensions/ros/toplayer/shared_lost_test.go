package toplayer

import "testing"

func TestFrameIsNotLostJustAfterAReconnect(t *testing.T) {
	var topic Topic
	topic.addFrame([]byte("front"))
	front := KnownSensor{Frames: []string{"front"}}
	topic.countFrame([]byte("rear"), 100e9)
	if topic.hasLost(front) {
		t.Error("a sensor counts as lost before it has had its turn")
	}
	topic.countFrame([]byte("rear"), 111e9)
	if !topic.hasLost(front) {
		t.Error("a sensor does not count as lost after 11 s")
	}
}
