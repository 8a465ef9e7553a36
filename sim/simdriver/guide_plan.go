package simdriver

import (
	"errors"
	"fmt"
	"math"

	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/internal/nav"
	"callboard/sim/worldfile"
)

// connect finds the devices that a guide reads its pose from and commands.
func (p *planner) connect(o *options, s *standIn) (err error) {
	if s.input, err = p.required(o, player.InterfacePosition2D, "input"); err != nil {
		return err
	}
	if s.output, err = p.required(o, player.InterfacePosition2D, "output"); err != nil {
		return err
	}
	switch s.base = s.output.Model; {
	case s.output.localizes():
		return fmt.Errorf("its output is a device of %s, which takes no commands", s.output.Driver)
	case s.input.Model != s.base:
		return fmt.Errorf("its input shows %s, but its output drives %s", s.input.Model.Name, s.base.Name)
	case s.base.Position.Drive == worldfile.Car:
		return fmt.Errorf("%s is a car; expected a base that can turn in place", s.base.Name)
	}
	return nil
}

// body returns the bounds of a robot. Bodies collide by the cells of the world, which sets the margin.
func (p *planner) body(base *worldfile.Model) nav.Body {
	body := nav.Body{Margin: 2 * p.resolution}
	var walk func(*worldfile.Model, nav.Pose)
	walk = func(m *worldfile.Model, at nav.Pose) {
		for _, b := range m.Body {
			for _, corner := range nav.Transform(nil, at.Add(m.Origin), b.Points...) {
				if m.Obstacle {
					body.Include(corner)
				}
			}
		}
		for _, c := range m.Children {
			walk(c, at.Add(c.Pose))
		}
	}
	walk(base, nav.Pose{})
	return body
}

// avoider plans vfh, nd or snd, with the defaults that Player documents for each.
func (p *planner) avoider(o *options, s *standIn) error {
	if err := p.connect(o, s); err != nil {
		return err
	}
	if s.output.standIn != nil {
		return fmt.Errorf("its output is a device of %s; expected a base", s.output.Driver)
	}
	for _, a := range o.Requires {
		if i := shownAt(a).interf; i == player.InterfaceRanger || isTwin(i) {
			d, err := p.served(a)
			if err != nil {
				return err
			}
			s.scanners = append(s.scanners, d.Model)
			if o.Name == "vfh" && i == player.InterfaceRanger {
				p.warnOfScanner(a, d.Model)
			}
		}
	}
	if len(s.scanners) == 0 {
		return errors.New("expected a laser, sonar or ranger in requires")
	}
	body := p.body(s.base)
	c := nav.AvoiderConfig{Body: body, Radius: body.TurningRadius(), Acceleration: math.Inf(1), LookAhead: 1, Sector: 5 * degree, GoalWeight: 5, HeadingWeight: 3}
	both := func(v float64) [2]float64 { return [2]float64{v, v} }
	switch o.Name {
	case "vfh":
		c.MaxSpeed, c.Acceleration = o.length("max_speed", 0, positive, 0.2), o.length("max_acceleration", 0, positive, 0.2)
		c.Safety[0] = o.length("safety_dist_0ms", 0, 0, o.length("safety_dist", 0, 0, 0.1)) // its name in Player 1
		c.Safety[1] = o.length("safety_dist_1ms", 0, 0, c.Safety[0])
		c.MinTurn, c.MaxTurn[0] = o.turn("min_turnrate", 0, 0, 10*degree), o.turn("max_turnrate_0ms", 0, positive, 40*degree)
		c.MaxTurn[1] = o.turn("max_turnrate_1ms", 0, positive, c.MaxTurn[0])
		c.Sector = o.number("sector_angle", 0, degree, degree, c.Sector)
		c.GoalWeight, c.HeadingWeight = o.number("weight_desired_dir", 0, 1, 0, c.GoalWeight), o.number("weight_current_dir", 0, 1, 0, c.HeadingWeight)
		s.tolerance = epsilons(o)
	case "nd":
		c.MaxSpeed, c.MaxTurn = o.length("max_speed", 0, positive, 0.3), both(o.turn("max_speed", 1, positive, 45*degree))
		c.MinSpeed, c.MinTurn = o.length("min_speed", 0, 0, 0.05), o.turn("min_speed", 1, 0, 10*degree)
		c.Safety, c.LookAhead = both(o.length("safety_dist", 0, 0, 0)), o.length("avoid_dist", 0, positive, 0.5)
		s.tolerance = nav.Tolerance{Distance: o.length("goal_tol", 0, positive, 0.5), Angle: o.turn("goal_tol", 1, positive, 10*degree)}
	case "snd":
		radius := o.length("robot_radius", 0, positive, 0.25)
		c.Radius, c.LookAhead = max(c.Radius, radius), o.length("obstacle_avoid_dist", 0, positive, 4*radius)
		c.Body.HalfWidth = max(body.HalfWidth, radius)
		c.Safety = both(max(0, o.length("min_gap_width", 0, 0, 0)/2-c.Radius))
		c.MaxSpeed, c.MaxTurn = o.length("max_speed", 0, positive, 0.5), both(o.turn("max_turn_rate", 0, positive, 60*degree))
		s.tolerance = nav.Tolerance{Distance: o.length("goal_position_tol", 0, positive, radius/2), Angle: o.turn("goal_angle_tol", 0, positive, 30*degree)}
	}
	// Without a margin, the edge of an opening is too narrow to drive through.
	const minSafety = 0.04
	c.Safety = [2]float64{max(c.Safety[0], minSafety), max(c.Safety[1], minSafety)}
	s.avoider, s.services = c, avoiderServices
	return nil
}

func epsilons(o *options) nav.Tolerance {
	return nav.Tolerance{Distance: o.length("distance_epsilon", 0, positive, 0.5), Angle: o.turn("angle_epsilon", 0, positive, 10*degree)}
}

func (p *planner) wavefront(o *options, s *standIn) error {
	if err := p.connect(o, s); err != nil {
		return err
	}
	floor, err := p.required(o, player.InterfaceMap, "")
	if err != nil {
		return err
	}
	if floor.standIn != nil {
		s.grid = floor.standIn.grid
	} else if s.grid = outlineGrid(floor.Model); s.grid == nil {
		return fmt.Errorf("the map of %s has too many cells; expected a greater map_resolution", floor.Model.Name)
	}
	body := p.body(s.base)
	safety := o.length("safety_dist", 0, 0, 0.25)
	s.planner = nav.PlannerConfig{
		Tolerance: epsilons(o), Clearance: body.HalfWidth + safety, Comfort: body.TurningRadius() + safety,
		MaxRadius: o.length("max_radius", 0, 0, 1), Penalty: o.number("dist_penalty", 0, 1, 0, 1),
	}
	if a := s.output.standIn; a != nil { // it would refuse a narrower path
		s.planner.Clearance = max(s.planner.Clearance, a.avoider.Body.PassingRadius(a.avoider.Safety[0]))
		s.planner.Comfort = max(s.planner.Comfort, a.avoider.Radius+a.avoider.Safety[0])
	} else { // nothing keeps the corners off the walls
		s.planner.Clearance = max(s.planner.Clearance, body.TurningRadius())
	}
	s.services = wavefrontServices
	return nil
}

// warnOfScanner warns once if a ranger that vfh requires has more ranges than elements.
// Player's vfh looks up an element's pose for each range, past the end of its array.
func (p *planner) warnOfScanner(a playercfg.Address, ranger *worldfile.Model) {
	const topic = "vfh on a scanner"
	sensors := ranger.Ranger.Sensors
	isScanner := len(sensors) == 1 && sensors[0].Samples > 1
	if !isScanner || p.explained[topic] {
		return
	}
	p.explained[topic] = true
	p.Warnf(a.Pos, "%s is a scanner, which Player's vfh misreads as a ring of sonars, and may hang on; "+
		"to run this file in Player, give vfh the laser of a rangertolaser driver", a)
}
