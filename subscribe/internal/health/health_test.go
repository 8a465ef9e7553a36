package health

import (
	"testing"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

func TestALackIsPublishedOnceItHasLasted(t *testing.T) {
	inputs := Inputs{Robot: view.NewRobot(func(*view.Arrival) {})}
	notifications := 0
	conditions := Conditions{Notify: func(view.Sight) { notifications++ }}
	conditions.Publish(inputs.Robot, &inputs)
	notifications = 0
	for step, want := range []int{0, 0, 1, 1} {
		NoteFault(&conditions.Windows, 7, condition.Lack{Cause: condition.Unseen})
		conditions.Settle(float64(step) / 2)
		conditions.Publish(inputs.Robot, &inputs)
		if lacks := ReportedFaults(&conditions.Windows); len(lacks) != want || notifications != want {
			t.Errorf("step %d: lacks %v and %d notifications, want %d of each", step, lacks, notifications, want)
		}
	}
	conditions.ForgetReadings()
	if lacks := ReportedFaults(&conditions.Windows); len(lacks) != 0 {
		t.Errorf("%v outlasts the connection", lacks)
	}
}
