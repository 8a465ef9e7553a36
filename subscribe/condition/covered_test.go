package condition

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

// rangesEnv is a robot whose laser, sonar, IR array and scan topic have reported the same ranges twice.
func rangesEnv(ranges ...float32) *Env {
	e := &Env{}
	robot := view.NewRobot(e.Take)
	message, _ := binary.Append(nil, binary.LittleEndian, float32(0.1))
	message = binary.LittleEndian.AppendUint32(message, uint32(len(ranges)))
	message, _ = binary.Append(message, binary.LittleEndian, ranges)
	device := func(interf player.Interface) *player.Device { return &player.Device{Addr: player.Addr{Interf: interf}} }
	topic := device(player.InterfaceTopic)
	topic.Annotation.Topic = &player.Topic{Name: "/scan", Type: "test/Scan", Encoding: "ros1", Definition: "float32 range_min\nfloat32[] ranges"}
	sonar := device(player.InterfaceSonar)
	sonar.Geometry = &player.Geometry{Elements: make([]player.Pose, len(ranges))}
	readings := []player.Reading{
		{Device: device(player.InterfaceLaser), Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: ranges}},
		{Device: sonar, Payload: &iface.SonarData{Ranges: ranges}},
		{Device: device(player.InterfaceIR), Payload: &iface.IRData{Ranges: ranges}},
		{Device: topic, Payload: &iface.TopicData{Data: message}},
	}
	for _, time := range []float64{1, 2} {
		for _, reading := range readings {
			reading.Time = time
			robot.Arrive(reading)
			robot.Flush()
		}
	}
	return e
}

func isCoverFailure(err error) bool { return err != nil && strings.Contains(err.Error(), "too near") }

// hasNearScan reports whether a sensor has a range that a cover could cause.
func hasNearScan(e *Env) bool {
	ranges := slices.Concat(e.Laser.Ranges, e.Prev.Laser.Ranges, e.Sonar.Ranges, e.Prev.Sonar.Ranges)
	return slices.ContainsFunc(ranges, func(distance float64) bool { return distance < 0.5 })
}

func expectResult(t *testing.T, text string, e *Env, want string) {
	t.Helper()
	p, problem := newCompiler(t).Condition(text)
	if problem != nil {
		t.Errorf("%s: %v", text, problem)
		return
	}
	holds, err := p.Test(&Machine{}, e, nil)
	got := fmt.Sprint(holds)
	if isCoverFailure(err) {
		got = "covered"
	} else if err != nil {
		got = err.Error()
	}
	if got != want {
		t.Errorf("%s with %.2g: %s; want %s", text, e.Laser.Ranges[:min(4, e.Laser.Count)], got, want)
	}
}

func TestCoveredSensorLeavesTermUnknown(t *testing.T) {
	longScan := make([]float32, 361)
	for i := range longScan {
		longScan[i] = 0.08
	}
	scenes := map[*Env]string{
		rangesEnv(longScan...):                           "covered",
		rangesEnv(0.08, float32(math.NaN()), 0.08, 0.08): "covered",
		rangesEnv(0.08, 3, 3, 0.08):                      "false",
		rangesEnv(0.08, 0.7, 0.7, 0.08):                  "false",
		rangesEnv(8, 8, 8, 8):                            "false",
		rangesEnv(0.08, 0.4, 3, 0.08):                    "true",
	}
	for _, form := range []string{
		"min(filter(R, # > 0.1)) < 0.6", "0 < min(filter(R, 0.1 <= #)) < 0.6", "min(filter(R, !(# <= 0.1))) < 0.6",
		"min(filter(R, # > 0.1 && # < 0.6)) < 0.6", "mean(filter(R, 0.1 < # < 0.6)) < 0.6", "(R | filter(# > 0.1) | min()) < 0.6",
		"min(filter(filter(R, # < 0.6), # > 0.1)) < 0.6", "min(filter(filter(R, # > 0.1), # < 0.6)) < 0.6",
		"let body = 0.1; let scan = R; let seen = filter(scan, # > body); len(seen) > 0 && min(seen) < 0.6",
		"len(filter(R, # > 0.1)) > 0 && min(filter(R, # > 0.1)) < 0.6", "min(filter(R, let r = #; r > 0.1)) < 0.6",
		"min(filter(R[1:3], # > 0.1)) < 0.6", "min(filter(sort(R), # > 0.1)) < 0.6", "min(filter(concat(R[:2], R[3:], [9]), # > 0.1)) < 0.6",
		"min(filter(map(R, # - 0.1), # > 0)) < 0.5", "min(filter(R, # * 100 > 10)) < 0.6", "min(filter(R, # > 0 && # > 0.1)) < 0.6",
		"min(filter(R, # > (#index < 1 ? 0.2 : 0.1))) < 0.6", "min(filter(R, #index < 1 && # > 0.2 || #index >= 1 && # > 0.1)) < 0.6",
		`min(filter(R, # > topic("/scan").range_min)) < 0.6`, "min(filter(R, # > 0.1 && # < laser.max_range)) < 0.6",
		"any(R, # > 0.1 && # < 0.6)", "any(R, 0.1 < # < 0.6 + index)", "!none(R, 0.1 < # < 0.6)", "!all(R, # <= 0.1 || # >= 0.6)",
		"count(R, 0.1 < # < 0.6) > 0", "len(filter(R, 0.1 < # < 0.6)) == 1", "any(filter(R, # > 0.1), # < 0.6)", "any(filter(R, # < 0.6), # > 0.1)",
		"min(map(R, # > 0.1 ? # : inf)) < 0.6", "min(map(R, # < 0.1 ? 99 : #)) < 0.6", "(find(sort(R), # > 0.1) ?? 9) < 0.6",
		"reduce(R, # > 0.1 && # < #acc ? # : #acc, 9) < 0.6", "any(0..3, min(filter(R[#:#+1], # > 0.1)) < 0.6)",
		"any(R, # > 0.1) && min(filter(R, # > 0.1)) < 0.6", "count(R, # > 0.1) > 0 && min(filter(R, # > 0.1)) < 0.6",
		"let n = len(filter(R, # > 0.1)); n > 0 && min(filter(R, # > 0.1)) < 0.6", "any(R, # > 0.1) && any(R, 0.1 < # < 0.6)",
		"len(filter(R, # > 0.1)) == 0 ? false : min(filter(R, # > 0.1)) < 0.6", "!none(R, # > 0.1) && min(filter(R, # > 0.1)) < 0.6",
		"(none(R, # > 0.1) ? 9 : min(filter(R, # > 0.1))) < 0.6", "!(min(filter(R, # > 0.1)) > 0.6)",
		"any(ir.ranges, min(filter(R, # > 0.1)) < 0.6 && # < 0.1)",
		"min(filter((let scan = R; sort(scan)), # > 0.1)) < 0.6",
	} {
		for _, ranges := range []string{"laser.ranges", "prev.laser.ranges", "sonar.ranges", "ir.ranges", `topic("/scan").ranges`} {
			for e, want := range scenes {
				expectResult(t, strings.ReplaceAll(form, "R", ranges), e, want)
			}
		}
	}
}

func TestCoverIsNotHiddenByASubstitute(t *testing.T) {
	e := rangesEnv(0.08, 0.08)
	expectResult(t, "sum(map(laser.ranges, # > 0.1 ? # : 8)) / laser.count < 0.6", e, "covered")
	expectResult(t, "let v = filter(laser.ranges, # > 0.1); sum(v) / len(v) < 0.6", e, "covered")
	expectResult(t, "min(map(laser.ranges, # * 100 > 10 ? # : 8)) < 0.6", e, "covered")
}

func TestCoveredPartOfAScan(t *testing.T) {
	e := rangesEnv(3, 0.08, 0.08, 3)
	expectResult(t, "min(filter(laser.ranges[1:3], # > 0.1)) < 0.6", e, "covered")
	expectResult(t, "min(filter(laser.ranges, #index in 1..2 && # > 0.1)) < 0.6", e, "covered")
	expectResult(t, "min(filter(laser.ranges, # > 0.1)) < 0.6", e, "false")
}

func TestAnswersThatNoCoverChanges(t *testing.T) {
	covered := rangesEnv(0.08, 0.08)
	for _, text := range []string{
		"none(laser.ranges, # > 0.1)", "all(laser.ranges, # < 0.1)", "len(filter(laser.ranges, # > 0.1)) == 0", "count(laser.ranges, # > 0.1) < 1",
		"min(filter(laser.ranges, # < 0.05)) == inf", "min(filter(laser.ranges, # > prev.laser.ranges[#index] + 1)) == inf",
		"min(filter(laser.ranges, index > 0 && # > 0.1)) == inf", "min(filter([0.08], # > 0.1)) == inf",
		"any(laser.ranges, 0.1 < # < 0.6) || laser.max < 0.1", "min(filter(laser.ranges, # > 0.1)) < 0.6 || laser.max < 0.1",
	} {
		expectResult(t, text, covered, "true")
	}
	smallRoom := rangesEnv(0.5, 1.5)
	expectResult(t, "any(laser.ranges, 2 < # < 3)", smallRoom, "false")
	expectResult(t, "len(filter(laser.ranges, # > 5)) > 0", smallRoom, "false")
}

func TestAlarmsAndHealthyScans(t *testing.T) {
	for _, test := range []struct {
		distance float32
		want     string
		forms    []string
	}{
		{0.08, "true", []string{
			"count(R, # > 0.1 && # < 5) < 2", "none(R, # > 0.1 && # < 5)", "let far = filter(R, # > 0.1); len(far) == 0",
			"!(len(filter(R, # > 0.1)) > 0)", "min(map(R, # < 1 ? 1 : #)) < 1.2", "find(R, # > 0.1) == nil",
			"bumper.any || !any(R, 0.1 < # < 5)", "min(filter(R, # > 0.1)) < 0.6 || !any(R, # > 0.1)",
			"let far = filter(R, # > 0.1); len(far) == 0 || min(far) < 0.6", "0.5 > count(R, 0.1 < # < 5) / len(R)",
		}},
		{0.08, "covered", []string{"min(filter(R, # > 0.1)) > 0.6"}},
		{0.08, "false", []string{"any(R, # > 0.1)"}},
		{0.7, "true", []string{"min(map(R, # < 1 ? 1 : #)) < 1.2"}},
		{0.7, "false", []string{"any(R[1:4], 0.8 < # < 1.2)"}},
		{1.5, "false", []string{"any(filter(R, # > 2), # < 2.5)", "sum(filter(R, # > 2)) > 1"}},
		{1.5, "true", []string{"sum(filter(R, # > 2)) < 1"}},
		{1.5, "covered", []string{"min(filter(R, # > 2)) < 3"}},
	} {
		e := rangesEnv(slices.Repeat([]float32{test.distance}, 5)...)
		for _, form := range test.forms {
			for _, ranges := range []string{"laser.ranges", "sonar.ranges", `topic("/scan").ranges`} {
				expectResult(t, strings.ReplaceAll(form, "R", ranges), e, test.want)
			}
		}
	}
}

func TestCoverDetectorOfTheManual(t *testing.T) {
	for e, want := range map[*Env]string{
		rangesEnv(0.08, 0.08, 0, 0.08, 0.08): "true",
		rangesEnv(0.08, 0.08, 0.08):          "true",
		rangesEnv(0.08, 0.08, 0, 3, 0.08):    "false",
		rangesEnv(0.08, 8, 8):                "false",
	} {
		expectResult(t, "count(laser.ranges, # > 0.1) <= laser.invalid", e, want)
	}
}

func TestTooManyCoverChecksOnlyWarn(t *testing.T) {
	text := "let a0 = laser.ranges; "
	for i := range 8 {
		text += fmt.Sprintf("let a%d = index > 0 ? a%d : a%[2]d; ", i+1, i)
	}
	text += "min(filter(a8, # > 0.1)) < 0.6"
	p, problem := newCompiler(t).Condition(text)
	if problem != nil {
		t.Fatal(problem)
	}
	if !strings.Contains(fmt.Sprint(p.Warnings()), "covered sensor") {
		t.Errorf("warnings: %v", p.Warnings())
	}
	expectResult(t, text, rangesEnv(0.08, 0.4), "true")
}

func TestCoverCheckOfASearchAllocatesNothing(t *testing.T) {
	e := rangesEnv(0.08, 3)
	for _, text := range []string{"any(laser.ranges, 0.1 < # < 0.6)", "count(laser.ranges, 0.1 < # < 2 * sonar.min) > 3"} {
		p, _ := newCompiler(t).Condition(text)
		test := func() {
			e.stamp++
			p.Test(&Machine{}, e, nil)
		}
		if count := testing.AllocsPerRun(10, test); count > 0 {
			t.Errorf("%s allocates %v times", text, count)
		}
	}
}
