package bridge

import "callboard/bridge/recording"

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
