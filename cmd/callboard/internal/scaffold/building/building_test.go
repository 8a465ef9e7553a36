package building

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"image/png"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/internal/newfiles"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// drawL draws an L-shaped building of 320 × 220 pixels with uneven margins. It has an
// open door, a closed sliver, and a yard that is larger than its inside.
func drawL(wall, inside, outside color.Color) *image.NRGBA {
	img := image.NewNRGBA(image.Rect(0, 0, 400, 300))
	paint := func(c color.Color, x0, y0, x1, y1 int) {
		draw.Draw(img, image.Rect(x0, y0, x1, y1), image.NewUniform(c), image.Point{}, draw.Src)
	}
	paint(outside, 0, 0, 400, 300)
	paint(wall, 20, 50, 100, 270)
	paint(wall, 20, 200, 340, 270)
	paint(inside, 24, 54, 96, 266)
	paint(inside, 24, 204, 336, 266)
	paint(inside, 200, 200, 224, 204)
	paint(wall, 24, 76, 96, 80)
	return img
}

// isInL reports whether a point in metres from the picture's corner is in the L's main room.
func isInL(x, y float64) bool {
	return x > 1.2 && y > 1.7 && (x < 4.8 && y < 11 || x < 16.8 && y < 4.8)
}

func encodePNG(img image.Image) []byte {
	var out bytes.Buffer
	png.Encode(&out, img)
	return out.Bytes()
}

func encodePGM(img *image.NRGBA) []byte {
	out := fmt.Appendf(nil, "P5\n# saved by hand\n%d %d\n255\n", img.Rect.Dx(), img.Rect.Dy())
	for i := 0; i < len(img.Pix); i += 4 {
		out = append(out, img.Pix[i])
	}
	return out
}

func readPlan(files map[string][]byte, name string) (Plan, error) {
	pixels, scale, origin, problems := worldfile.ReadPlan(func(name string) ([]byte, error) {
		if data, ok := files[filepath.Base(name)]; ok {
			return data, nil
		}
		return nil, fs.ErrNotExist
	}, name)
	plan := Plan{Pixels: pixels, Scale: scale, Origin: origin, IsMap: scale > 0}
	if !plan.IsMap {
		plan.Scale = 0.05
	}
	return plan, problems.First()
}

// simulate writes the files of a plan, and loads them from the disk.
func simulate(t *testing.T, plan Plan, robots int) *sim.World {
	t.Helper()
	b, err := New(plan)
	if err != nil {
		t.Fatal(err)
	}
	files, err := b.Files("lab", robots, 6665)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := newfiles.Create(dir, files); err != nil {
		t.Fatal(err)
	}
	file, problems := worldfile.Load(os.ReadFile, filepath.Join(dir, "lab.world"))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	w, err := sim.New(sim.Config{World: file})
	if err != nil || len(w.Robots()) != robots {
		t.Fatalf("no world with %d robots: %v", robots, err)
	}
	return w
}

func wantBounds(t *testing.T, w *sim.World, want [4]float64) {
	t.Helper()
	low, high := w.Bounds()
	for i, got := range []float64{low.X, low.Y, high.X, high.Y} {
		if math.Abs(got-want[i]) > 1e-4 {
			t.Fatalf("the world spans %v to %v, want %v", low, high, want)
		}
	}
}

func TestPictures(t *testing.T) {
	var photo bytes.Buffer
	jpeg.Encode(&photo, drawL(color.Black, color.White, color.White), nil)
	labelled := drawL(color.Gray{200}, color.White, color.White)
	draw.Draw(labelled, image.Rect(50, 120, 60, 124), image.Black, image.Point{}, draw.Src)
	for name, c := range map[string]struct {
		data  []byte
		walls *Levels
	}{
		"PNG":               {data: encodePNG(drawL(color.Black, color.White, color.White))},
		"JPEG":              {data: photo.Bytes()},
		"PGM":               {data: encodePGM(drawL(color.Black, color.White, color.Gray{205}))},
		"transparent":       {data: encodePNG(drawL(color.Black, color.Transparent, color.Transparent))},
		"red":               {data: encodePNG(drawL(color.NRGBA{255, 0, 0, 255}, color.White, color.White))},
		"light with labels": {data: encodePNG(labelled)},
		"white walls":       {data: encodePNG(drawL(color.White, color.Black, color.Transparent)), walls: &Levels{128, 255}},
	} {
		t.Run(name, func(t *testing.T) {
			plan, err := readPlan(map[string][]byte{"plan": c.data}, "plan")
			if err != nil {
				t.Fatal(err)
			}
			plan.Walls = c.walls
			w := simulate(t, plan, 12)
			wantBounds(t, w, [4]float64{1, 1.5, 17, 12.5})
			for i, robot := range w.Robots() {
				at := robot.Global()
				if !isInL(at.X, at.Y) {
					t.Errorf("%s starts at %v, outside the main room", robot.Name(), at)
				}
				for _, other := range w.Robots()[:i] {
					if math.Hypot(at.X-other.Global().X, at.Y-other.Global().Y) < 0.9 {
						t.Errorf("%s starts next to %s", robot.Name(), other.Name())
					}
				}
			}
		})
	}
}

func TestROSMapKeepsCoordinatesAndAvoidsUnknownCells(t *testing.T) {
	for _, negate := range []bool{false, true} {
		img := drawL(color.Black, color.Gray{254}, color.Gray{205})
		draw.Draw(img, image.Rect(120, 204, 336, 266), image.NewUniform(color.Gray{205}), image.Point{}, draw.Src)
		yaml := "image: map.pgm\nresolution: 0.05\norigin: [10, -3, 1.5707963268]\n"
		if negate {
			yaml += "negate: 1\n"
			for i := range img.Pix {
				img.Pix[i] ^= 255
			}
		} else {
			yaml += "free_thresh: 0.25\n"
		}
		plan, err := readPlan(map[string][]byte{"map.yaml": []byte(yaml), "map.pgm": encodePGM(img)}, "map.yaml")
		if err != nil {
			t.Fatal(err)
		}
		w := simulate(t, plan, 8)
		wantBounds(t, w, [4]float64{-2.5, -2, 8.5, 14})
		for _, robot := range w.Robots() {
			if at := plan.Origin.Sub(robot.Global()); !isInL(at.X, at.Y) || at.X > 6 {
				t.Errorf("negate %v: %s starts at %v of the map, which is not free", negate, robot.Name(), at)
			}
		}
	}
}

func TestStartChoosesTheArea(t *testing.T) {
	plan, _ := readPlan(map[string][]byte{"plan": encodePNG(drawL(color.Black, color.White, color.White))}, "plan")
	plan.Start = &[2]float64{3, 11.75}
	if at := simulate(t, plan, 1).Robots()[0].Global(); at.Y < 11.2 || at.X > 4.8 {
		t.Errorf("the robot starts at %v, outside the closed room", at)
	}
}

func TestRobotsStartInsideNarrowWings(t *testing.T) {
	img := image.NewNRGBA(image.Rect(0, 0, 420, 420))
	paint := func(c color.Color, x0, y0, x1, y1 int) {
		draw.Draw(img, image.Rect(x0, y0, x1, y1), image.NewUniform(c), image.Point{}, draw.Src)
	}
	paint(color.Black, 10, 10, 60, 410)
	paint(color.Black, 10, 360, 410, 410)
	paint(color.White, 14, 14, 56, 406)
	paint(color.White, 14, 364, 406, 406)
	plan, _ := readPlan(map[string][]byte{"plan": encodePNG(img)}, "plan")
	for _, robot := range simulate(t, plan, 4).Robots() {
		if at := robot.Global(); at.X > 3 && at.Y > 3 {
			t.Errorf("%s starts at %v, in the yard", robot.Name(), at)
		}
	}
}

func TestAnOpenHallIsAllFloor(t *testing.T) {
	img := image.NewNRGBA(image.Rect(0, 0, 420, 420))
	draw.Draw(img, image.Rect(10, 10, 410, 410), image.Black, image.Point{}, draw.Src)
	draw.Draw(img, image.Rect(16, 10, 404, 404), image.White, image.Point{}, draw.Src)
	plan, _ := readPlan(map[string][]byte{"plan": encodePNG(img)}, "plan")
	if b, err := New(plan); err != nil || b.Area < 300 {
		t.Errorf("got %+v and %v; want the whole hall as the start area", b, err)
	}
}

func TestRefusedPlans(t *testing.T) {
	good := encodePNG(drawL(color.Black, color.White, color.White))
	for _, c := range []struct{ name, data, want string }{
		{"a.png", "", "the file is empty"},
		{"a.yaml", "\n", "the file is empty"},
		{"a.yaml", "# nothing\n", "image is missing"},
		{"a.png", "%PDF-1.4", "not a picture"},
		{"a.png", string(good[:len(good)/2]), "cannot be read as PNG"},
		{"a.pgm", "P5 90000 90000 255\n", "90000 x 90000 pixels; expected at most"},
		{"a.png", string(encodePNG(drawL(color.White, color.White, color.Transparent))), "found no walls"},
		{"a.png", string(encodePNG(drawL(color.Black, color.Black, color.Black))), "found no free space"},
	} {
		plan, err := readPlan(map[string][]byte{c.name: []byte(c.data)}, c.name)
		if err == nil {
			_, err = New(plan)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
