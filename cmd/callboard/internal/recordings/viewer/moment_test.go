package viewer

import (
	"errors"
	"fmt"
	"testing"

	"callboard/subscribe/protocol"
)

func TestMomentHasTheLatestReading(t *testing.T) {
	v := sawtoothViewer(t)
	for at, want := range map[float64]float64{0: 1000, 1000: 1000, 1012.499: 1012, 1012.5: 1012.5, 1040: 1040, 2000: 1040} {
		answer, err := v.moment(t.Context(), fmt.Appendf(nil, `{"at": %v}`, at))
		if err != nil {
			t.Fatal(err)
		}
		if readings := answer.([]*placed); len(readings) != 1 || readings[0].Notification.Time != want {
			t.Errorf("at %v: got %s, want the reading of %v", at, protocol.AppendJSON(nil, answer), want)
		}
	}
}

func TestMatchesDoNotRiseAtThePosition(t *testing.T) {
	answer, err := sawtoothViewer(t).matches(t.Context(), []byte(`{"at": 1019, "until": 1030, "subscriptions": [
		{"id": "far", "condition": "position.x > 8", "trigger": "rising", "select": {"twice": "2 * position.x"}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range answer.(*excerpt).Notifications {
		got = append(got, fmt.Sprintf("%v %s %s", p.At, protocol.AppendJSON(nil, p.Notification.Subscriptions), p.Pose))
	}
	const match = ` [{"id":"far","values":{"twice":17}}] {"x":8.5,"y":0,"yaw":0}`
	if want := []string{"1008.5" + match, "1018.5" + match, "1028.5" + match}; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBadRequestsForMatches(t *testing.T) {
	v := sawtoothViewer(t)
	for body, want := range map[string]string{
		`{"at": 1, "until": 2}`: "bad_message",
		`{"at": 2, "until": 2, "subscriptions": [{"id": "a", "condition": "true"}]}`:          "bad_message",
		`{"at": 1, "until": 2, "subscriptions": [{"id": "a", "condition": "lazer.min < 1"}]}`: "bad_condition",
	} {
		_, err := v.matches(t.Context(), []byte(body))
		if problem, ok := errors.AsType[*protocol.Problem](err); !ok || string(problem.Code) != want {
			t.Errorf("%s: got %v, want %s", body, err, want)
		}
	}
}

func TestExcerptIsBounded(t *testing.T) {
	for _, c := range []struct{ readingSize, perSide int }{{0, maxExcerpt}, {maxExcerptBytes / 2, 3}} {
		e := &excerpt{Earlier: map[string]*earlierMatches{}, Until: 1e9, at: 2999}
		reading := make([]byte, c.readingSize)
		for i := range 6000 {
			e.add(&placed{At: float64(i), Notification: protocol.Notify{Robot: "r0", Reading: reading, Subscriptions: []protocol.Matched{{ID: "a"}}}})
		}
		e.trim()
		skipped := 3000 - c.perSide
		got := fmt.Sprint(e.Skipped, e.Earlier["a"].Count, len(e.Earlier["a"].Marks), e.past[0].At, len(e.ahead), e.Until)
		if want := fmt.Sprint(skipped, skipped, skipped, skipped, c.perSide, 3000+c.perSide); got != want {
			t.Errorf("readings of %d bytes: got %s, want %s", c.readingSize, got, want)
		}
	}
}
