package mainjob

import (
	"io"
	"strings"
	"testing"
	"time"

	"callboard/bridge/internal/testing/rig"
	callboard "callboard/clients/go"
)

// expectWhy checks a part of a broker's explanation of a condition for r0.
func expectWhy(r *rig.Rig, broker *rig.Broker, condition, want string) {
	r.Helper()
	question := `{"robot": "r0", "condition": "` + condition + `"}`
	response, err := r.HTTP().Post(broker.URL+"/api/why", "application/json", strings.NewReader(question))
	r.Must(err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	r.Must(err)
	if !strings.Contains(string(answer), want) {
		r.Errorf("the answer about %s lacks %s: %s", condition, want, answer)
	}
}

func TestWhyCallsASilentInputUnknown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", "")
		publisher := r.Client(broker)
		publish := func(times int) {
			for range times {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "r0", Fields: map[string]any{"heat": 3}}))
				time.Sleep(rig.Period)
			}
		}
		publish(40)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"true"`)
		time.Sleep(3 * time.Second)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"unknown: custom:0 is silent"`)
		publish(5)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"true"`)
	})
}

// Subscribers are told that the condition is blind, but its scans still match.
func TestWhyEvaluatesALateScanner(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{Lasers: 1}
		broker := r.Broker("b0", r.Player(robot).Table("r0"))
		time.Sleep(4 * time.Second)
		robot.DelayLastLaser(time.Second)
		time.Sleep(5 * time.Second)
		expectWhy(r, broker, "laser.min > 0", `"summary":"true"`)
	})
}
