package worldmap

import (
	"encoding/json"
	"testing"

	"callboard/sim"
	"callboard/sim/worldfile"

	"github.com/google/go-cmp/cmp"
)

// testWorld is a robot beside a wall with a window.
func testWorld(t *testing.T) *sim.World {
	const text = `
define rover position ( size [ 1 1 0.2 ] color "red" )
rover ( name "r0" pose [ -2 0 0 0 ] )
model ( name "wall" color "blue" size [ 2 2 1 ] pose [ 1 0 0 0 ]
  block ( points 4 point[0] [ 0 0 ] point[1] [ 4 0 ] point[2] [ 4 4 ] point[3] [ 0 4 ] z [ 0 1 ] )
  block ( points 4 point[0] [ 1 1 ] point[1] [ 3 1 ] point[2] [ 3 3 ] point[3] [ 1 3 ] z [ 0 1 ] )
)`
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text), nil }, "test.world")
	if err := problems.First(); err != nil {
		t.Fatal(err)
	}
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		t.Fatal(err)
	}
	return world
}

func TestFloorPlan(t *testing.T) {
	text, err := Draw("test", testWorld(t))
	if err != nil {
		t.Fatal(err)
	}
	var got Plan
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	blue := "#0000ff"
	want := []Outline{ // without the robot
		{Points: [][2]float64{{0, -1}, {2, -1}, {2, 1}, {0, 1}}, Closed: true, Color: blue},
		{Points: [][2]float64{{0.5, -0.5}, {1.5, -0.5}, {1.5, 0.5}, {0.5, 0.5}}, Closed: true, Color: blue},
	}
	if diff := cmp.Diff(want, got.Outlines); diff != "" {
		t.Error(diff)
	}
	if b := got.Bounds; got.Name != "test" || b[0] > -2.5 || b[2] < 2 || b[1] > -1 || b[3] < 1 {
		t.Errorf("%s, bounds %v", got.Name, b)
	}
}
