package recordingcmd

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/recordings/chart"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/player"
	"callboard/sim"
)

// plottedRun is the chart of a run that has been searched.
type plottedRun = chart.Trial

// addPlot keeps the chart of the current run.
func (q *querier) addPlot(drawn *chart.Chart, result *search.Result) {
	plotted := plottedRun{File: q.title(), Chart: drawn, Start: q.worlds.first, First: result.First, Last: result.Last}
	if q.apart {
		if from := momentOf(q.from, plotted.Start); from != nil {
			plotted.First = max(plotted.First, *from)
		}
		if to := momentOf(q.to, plotted.Start); to != nil {
			plotted.Last = min(plotted.Last, *to)
		}
	}
	q.plotted = append(q.plotted, plotted)
}

// savePlot writes the picture, if one is asked for.
func (q *querier) savePlot() error {
	if len(q.plotted) == 0 {
		return nil
	}
	if !q.apart {
		only := q.plotted[0]
		return only.Chart.Save(q.plot, only.First, only.Last)
	}
	if floors := chart.CountFloors(q.plotted); floors > chart.MaxFloors {
		q.env.Say(q.env.Stderr, "warning: the trials have %d different floor plans, so the plot shows no walls; it has room for %d", floors, chart.MaxFloors)
	}
	return chart.SaveTrials(q.plot, q.plotted)
}

// drawing prepares for the picture; nil if none is asked for. It takes the earlier runs of the series, which have yet to be searched.
func (q *querier) drawing(earlier []searchedRun) (*chart.Chart, error) {
	if q.plot == "" {
		return nil, nil
	}
	if err := cmdresults.CheckPlotFile(q.plot); err != nil {
		return nil, err
	}
	c := chart.Config{Query: q.query, Subscriptions: q.asked, Earlier: slices.Clip(q.plotted)}
	if len(earlier) > 0 {
		c.Earlier = append(c.Earlier, plottedRun{Chart: earlier[0].drawn})
	}
	for _, name := range q.names {
		if text, ok := q.asked[0].Select[name]; ok { // default CSV columns are not plotted
			c.Values = append(c.Values, chart.Value{Name: name, Expression: text})
		}
	}
	if q.scenario.World != nil {
		w, err := sim.New(sim.Config{World: q.scenario.World})
		if err != nil {
			return nil, err
		}
		c.Walls = w.Still()
	} else {
		c.Walls = q.recordedPlan()
		c.Scans = c.Walls == nil
	}
	return chart.New(c)
}

// plottedPlan returns the stored floor plan of the robots that the query selects.
// It warns if they have several.
func (q *querier) plottedPlan(file *recording.File, stored *recording.World) (worldmap.Plan, error) {
	var plans []worldmap.Plan
	for _, data := range stored.Plans() {
		var plan worldmap.Plan
		if err := json.Unmarshal(data, &plan); err != nil {
			return plan, err
		}
		plans = append(plans, plan)
	}
	if len(plans) == 1 {
		return plans[0], nil
	}
	devices, err := file.Begins()
	selected := slices.DeleteFunc(slices.Clone(plans), func(plan worldmap.Plan) bool {
		return !slices.ContainsFunc(devices, func(d *player.Device) bool { return d.World == plan.Name && q.query.WantsRobot(d.Robot) })
	})
	if len(selected) == 0 {
		selected = plans
	}
	if slices.ContainsFunc(selected, func(plan worldmap.Plan) bool { return !reflect.DeepEqual(plan.Outlines, selected[0].Outlines) }) {
		q.env.Say(q.env.Stderr, "warning: the robots are in different worlds, and the plot shows the walls of %q; choose robots with --robot", selected[0].Name)
	}
	return selected[0], err
}

// recordedPlan returns a floor plan that is stored in place of a world file.
func (q *querier) recordedPlan() (walls []sim.Outline) {
	for _, s := range q.current.Sources {
		w, err := s.File.World()
		if err != nil || w == nil || len(w.Plans()) == 0 {
			continue // the scenario has reported the error
		}
		plan, err := q.plottedPlan(s.File, w)
		if err != nil {
			fmt.Fprintf(q.env.Stderr, "callboard query: %s: invalid floor plan: %v\n", s.File.Name(), err)
			continue
		}
		for _, o := range plan.Outlines {
			var wall sim.Outline
			for _, p := range o.Points {
				wall.Points = append(wall.Points, sim.Point{X: p[0], Y: p[1]})
			}
			for i := len(o.Points) - 2; i > 0 && !o.Closed; i-- { // walls are drawn closed, so retrace the line
				wall.Points = append(wall.Points, wall.Points[i])
			}
			if len(wall.Points) > 1 {
				walls = append(walls, wall)
			}
		}
		return walls
	}
	return nil
}
