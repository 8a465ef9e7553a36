package main

import (
	"cmp"
	"math"

	"callboard/bridge/config"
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
	origin := m.Global()
	if m.Position.Origin != nil {
		origin = *m.Position.Origin
	}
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
		file := p.WorldFile
		if file == "" && (p.World == "" || p.World == worldName(fallback)) {
			file = fallback
		}
		if _, done := loaded[file]; !done && file != "" {
			w, _ := worldfile.Load(openFile, file)
			loaded[file] = startPosesOf(w)
		}
		for name, r := range p.Settings {
			r.Start = loaded[file][cmp.Or(r.Model, name)]
			p.Settings[name] = r
		}
	}
}

// odometry explains what odometry localization means for a world's robots.
func (k *checker) odometry(file string, w *worldfile.World) {
	if w == nil {
		return
	}
	var models []*worldfile.Model
	for _, m := range w.All() {
		if m.Position != nil && m.Position.Odometry {
			models = append(models, m)
		}
	}
	if len(models) == 0 {
		return
	}
	k.note(file, `%s with localization "odom": position and distance(x, y) are relative to the odometry origin and can drift; pose and inside() are in the world frame`, plural(len(models), "robot"))
	for i, m := range models {
		if i == summarised {
			k.more(file, "and %s", plural(len(models)-i, "more robot"))
			break
		}
		o := startOf(m).Origin
		k.more(file, "%q: position 0, 0 is pose %.6g, %.6g, heading %.6g°", m.Name, o[0], o[1], o[2]*180/math.Pi)
	}
}
