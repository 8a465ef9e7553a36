package robots

import (
	"testing"

	"callboard/subscribe"
)

type ignoringSink struct{ Sink }

func (ignoringSink) Robot(Event) {}

// The keeper of the records may still have a session that a reload has just replaced.
func TestReplacedSessionSavesNoRecord(t *testing.T) {
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	servers := []Server{{Address: "127.0.0.1:6665", Robot: "r0"}}
	r, err := New(Config{Matcher: matcher, Sink: ignoringSink{}, Servers: servers})
	if err != nil {
		t.Fatal(err)
	}
	replaced := r.find("r0").session
	if err := r.Replace([]string{"r0"}, servers); err != nil {
		t.Fatal(err)
	}
	saves := 0
	r.records.parts = []recordPart{{name: "count", save: func(*robot) any {
		saves++
		return nil
	}}}
	replaced.saveRecords(true)
	if saves != 0 {
		t.Error("the replaced session read the state that its successor owns")
	}
	saves = 0
	r.find("r0").session.saveRecords(true)
	if saves != 1 {
		t.Errorf("the successor saved its record %d times, want 1", saves)
	}
}
