package bridge

import "callboard/player/run"

// clipFiles returns what is attached to a clip: the floor plan of its world, and the scenario.
func (b *life) clipFiles(world string) (*run.World, error) {
	var plan []byte
	if b.config.World != nil {
		plan, _ = b.config.World(world)
	}
	if plan == nil {
		plan, _ = b.robots.Plan(world)
	}
	files := &run.World{}
	if plan != nil {
		files.Files = append(files.Files, run.PlanFile(world, plan))
	}
	text, err := b.settings.Load().Scenario().Text()
	files.Files = append(files.Files, run.WorldFile{Name: run.ScenarioFile, Data: text})
	return files, err
}
