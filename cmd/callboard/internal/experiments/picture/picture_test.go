package picture

import (
	"image/color"
	"image/png"
	"os"
	"path/filepath"
	"testing"

	"callboard/sim"
	"callboard/sim/worldfile"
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

func TestShot(t *testing.T) {
	world := testWorld(t)
	name := filepath.Join(t.TempDir(), "shot.png")
	if err := Save(world, name); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	picture, err := png.Decode(file)
	if err != nil {
		t.Fatal(err)
	}
	if size := picture.Bounds(); max(size.Dx(), size.Dy()) != shotSize {
		t.Errorf("size %v", size)
	}
	c, err := newCanvas(world.Bounds())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []struct {
		x, y float64
		want color.NRGBA
	}{
		{-2.3, 0.3, color.NRGBA{255, 0, 0, 255}},      // the robot
		{0.25, 0.25, color.NRGBA{0, 0, 255, 255}},     // the wall
		{1.25, 0.25, color.NRGBA{255, 255, 255, 255}}, // its window
		{-1.2, 0.3, color.NRGBA{255, 255, 255, 255}},  // the floor
		{-1.98, 0, color.NRGBA{16, 16, 16, 255}},      // where the robot looks
	} {
		x, y := c.at(sim.Point{X: p.x, Y: p.y})
		if got := color.NRGBAModel.Convert(picture.At(int(x), int(y))); got != p.want {
			t.Errorf("at %v, %v: %v, expected %v", p.x, p.y, got, p.want)
		}
	}
}
