package experiment

import (
	"encoding/json"
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/internal/problem"
)

// storedResult is the result of a trial as its recording holds it.
type storedResult struct {
	Flags   string           `json:"flags"` // see Config.resultFlags
	Run     Result           `json:"run"`
	Samples map[string]int64 `json:"samples"`
	Robots  []storedRobot    `json:"robots"`
}

type storedRobot struct {
	RobotResult
	Samples map[string]int64 `json:"samples"`
}

// resultFlags lists the settings that a result depends on, beside those of Experiment.checksum.
func (c *Config) resultFlags() string {
	var flags []string
	for _, m := range c.Measures {
		flags = append(flags, "--measure "+problem.ShellWord(m.Name+"="+m.Expression))
	}
	if c.WarmUp > 0 {
		flags = append(flags, fmt.Sprint("--warm-up ", c.WarmUp.Seconds()))
	}
	for _, pattern := range c.Robots {
		flags = append(flags, "--robot "+problem.ShellWord(pattern))
	}
	if c.Player != nil {
		flags = append(flags, "--player-controller")
	}
	if c.Player != nil && c.Player.EachRobot {
		flags = append(flags, "--each-robot")
	}
	return strings.Join(flags, " ")
}

// encodeResult returns nil for a result with a number that JSON lacks. Its recording is still of use.
func encodeResult(c *Config, r *Result) json.RawMessage {
	stored := storedResult{Flags: c.resultFlags(), Run: *r, Samples: r.Samples}
	for _, robot := range r.Robots {
		stored.Robots = append(stored.Robots, storedRobot{robot, robot.Samples})
	}
	text, _ := json.Marshal(stored)
	return text
}

// restore returns the result that a trial of c has recorded in a file.
func (s *storedResult) restore(c *Config, path string) *Result {
	r := s.Run
	r.identify(c)
	r.Samples = s.Samples
	r.Recording = path
	r.Clips, _ = clips.Kept(r.Clips)
	if !c.PerRobot {
		return &r
	}
	for _, robot := range s.Robots {
		robot.RobotResult.Samples = robot.Samples
		r.Robots = append(r.Robots, robot.RobotResult)
	}
	return &r
}
