package mainjob

import (
	"io"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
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

// publishHeat publishes a regular stream for r0.
func publishHeat(r *rig.Rig, publisher *callboard.Client, count int) {
	for range count {
		r.Must(publisher.Publish(r.Context(), callboard.Reading{Robot: "r0", Fields: map[string]any{"heat": 3}}))
		time.Sleep(rig.Period)
	}
}

func TestWhyCallsASilentInputUnknown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", "")
		publisher := r.Client(broker)
		publishHeat(r, publisher, 40)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"true"`)
		time.Sleep(3 * time.Second)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"unknown: custom:0 is silent"`)
		publishHeat(r, publisher, 5)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"true"`)
	})
}

// Subscribers are notified that the condition is blind, but its scans still match.
func TestWhyEvaluatesALateScanner(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{Lasers: 1}
		broker := r.Broker("b0", r.Player(robot).Table("r0"))
		time.Sleep(4 * time.Second)
		robot.DelayLastLaser(time.Second)
		time.Sleep(5 * time.Second)
		expectWhy(r, broker, "laser.min > 0", `"summary":"true, but blind: laser:0 is stale`)
	})
}

func TestWhyEvaluatesAnInputThatSendsBesideASilentOne(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", "")
		publisher := r.Client(broker)
		for i := range 70 {
			if i < 40 {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "r0", Fields: map[string]any{"heat": 3}}))
			}
			r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "r0", Index: 1, Fields: map[string]any{"door": 1}}))
			time.Sleep(rig.Period)
		}
		expectWhy(r, broker, "custom.door > 0", `"summary":"true"`)
		expectWhy(r, broker, "custom.heat > 0", `"summary":"unknown: custom:0 is silent"`)
	})
}

// The blind report of a series of gaps outlasts each of them, but the readings between them match.
func TestWhyEvaluatesAnInputBetweenItsGaps(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", "[robot.r0]\npublished = true\ndevice.custom.period = 0.1\n")
		publisher := r.Client(broker)
		publishHeat(r, publisher, 40)
		for range 6 {
			time.Sleep(800 * time.Millisecond)
			publishHeat(r, publisher, 16)
			expectWhy(r, broker, "custom.heat > 0", `"summary":"true"`)
		}
	})
}

func TestWhyCallsASilentInputUnknownBesideAScanner(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 1}).Table("r0"))
		broker.AwaitRobots(1)
		publisher := r.Client(broker)
		r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "r0", Index: 1, Fields: map[string]any{"door": 1}}))
		publishHeat(r, publisher, 40)
		time.Sleep(4 * time.Second)
		expectWhy(r, broker, "custom.heat > 0 && laser.min > 0", `"summary":"unknown: custom:0 is silent"`)
	})
}

func TestWhyUsesAReadingWhosePeriodIsUnknown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 1}).Table("r0"))
		broker.AwaitRobots(1)
		fields := map[string]any{"ranges": []float64{1, 2}, "bearings": []float64{0, 1}}
		r.Must(r.Client(broker).Publish(t.Context(), callboard.Reading{Robot: "r0", Interface: "sonar", Fields: fields}))
		time.Sleep(4 * time.Second)
		expectWhy(r, broker, "sonar.min > 0 && laser.min > 0", `"summary":"true"`)
	})
}

// The rule is blind because the robot has no power device.
func TestWhyKeepsTheTimeoutOfABlindRule(t *testing.T) {
	const rule = "[[rule]]\nname = 'hot'\nwhen = 'custom.heat > 5 || power.volts < 3'\ntimeout = 30\nexpect = 'never'\n"
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{}).Table("r0")+rule)
		broker.AwaitRobots(1)
		publishHeat(r, r.Client(broker), 40)
		time.Sleep(4 * time.Second)
		expectWhy(r, broker, "hot", `"value":false`)
	})
}
