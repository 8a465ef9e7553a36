package bridge

import (
	"callboard/bridge/extensions/clip/clipwriter"
	"callboard/bridge/recording"
)

// newClipWriter returns the writer of the rules' clips. arrival says that ticks are in arrival time.
func (b *life) newClipWriter(arrival bool) *clipwriter.Writer {
	c := b.config.Config
	writer := clipwriter.New(clipwriter.Config{Memory: c.Limits.Clips(), Files: b.clipFiles, Now: b.clock.Micro, Arrival: arrival, Logger: b.config.Logger})
	writer.Measure(b.metrics)
	if c.Broker.Data != "" {
		writer.ListPendingIn(c.Broker.Data)
	}
	return writer
}

// clipFiles returns what is attached to a clip: the floor plan of its world, and the scenario.
func (b *life) clipFiles(world string) (*recording.World, error) {
	var plan []byte
	if b.config.World != nil {
		plan, _ = b.config.World(world)
	}
	if plan == nil {
		plan, _ = b.robots.Plan(world)
	}
	files := &recording.World{}
	if plan != nil {
		files.Files = append(files.Files, recording.PlanFile(world, plan))
	}
	text, err := b.settings.Load().Scenario().Text()
	files.Files = append(files.Files, recording.WorldFile{Name: recording.ScenarioFile, Data: text})
	return files, err
}
