package main

import (
	"cmp"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/bundled"
	"callboard/sim/worldfile"
)

// startPoses maps the names of a world's position models to their odometry frames.
type startPoses map[string]*config.Start

// startPosesOf returns the start poses of a world, which may be nil.
func startPosesOf(w *worldfile.World) startPoses {
	if w == nil {
		return nil
	}
	all := startPoses{}
	var ordinal uint32
	for _, m := range w.All() {
		if m.Position != nil {
			all[m.Name] = startOf(m)
			ordinal++
			all[m.Name].Ordinal = ordinal
			all[m.Auto] = cmp.Or(all[m.Auto], all[m.Name])
		}
	}
	return all
}

// startOf returns the odometry frame of a position model. With gps localization,
// Stage ignores localization_origin.
func startOf(m *worldfile.Model) *config.Start {
	if !m.Position.Odometry {
		return &config.Start{GPS: true}
	}
	origin := m.OdometryOrigin()
	return &config.Start{Origin: [3]float64{origin.X, origin.Y, origin.A}}
}

// addStartPoses gives the robots of all Player servers their start poses, from the
// world file of their Player configuration or else from fallback, which may be "".
// A world that does not load has none.
func addStartPoses(settings *config.Config, fallback string) {
	loaded := map[string]startPoses{}
	for i := range settings.Players {
		p := &settings.Players[i]
		p.Settings = settings.Settings(*p)
		open, file := worldfile.Open(openFile), p.WorldFile
		key := file
		if file == "" && (p.World == "" || p.World == worldName(fallback)) {
			open, file = bundled.Resolve(openFile, fallback)
			key = fallback
		}
		if _, done := loaded[key]; !done && file != "" {
			w, _ := worldfile.Load(open, file)
			loaded[key] = startPosesOf(w)
		}
		for name, r := range p.Settings {
			r.Start = loaded[key][cmp.Or(r.Model, name)]
			p.Settings[name] = r
		}
	}
}
