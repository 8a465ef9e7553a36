package building

import (
	"image/color"
	"testing"

	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// scatterOutside counts the random starts that are not in the L of drawL, whose picture has its corner at origin.
func scatterOutside(t *testing.T, w *sim.World, origin worldfile.Pose) (outside int) {
	t.Helper()
	for seed := range uint64(5) {
		if err := experiment.ScatterWithin(w, seed, 0, func(_, _ float64) bool { return true }); err != nil {
			t.Fatal(err)
		}
		for _, robot := range w.Robots() {
			if at := origin.Sub(robot.Global()); !isInL(at.X, at.Y) {
				outside++
			}
		}
	}
	return outside
}

func TestScatterStaysOnMappedFloor(t *testing.T) {
	files := map[string][]byte{
		"map.pgm":     encodePGM(drawL(color.Black, color.Gray{254}, color.Gray{205})),
		"turned.yaml": []byte("image: map.pgm\nresolution: 0.05\norigin: [-3, 2, 0.6]\nnegate: 0\noccupied_thresh: 0.65\nfree_thresh: 0.196\n"),
	}
	for name := range files {
		plan, err := readPlan(files, name)
		if err != nil {
			t.Fatal(err)
		}
		if outside := scatterOutside(t, simulate(t, plan, 4), plan.Origin); outside > 0 {
			t.Errorf("%s: %d of 20 starts are outside the building", name, outside)
		}
	}
}

func TestScatterInHandwrittenWorld(t *testing.T) {
	const world = `model ( bitmap "map.pgm" size [ 16 11 1 ] pose [ 9 7 0 0 ] ) position ( size [ 0.4 0.4 0.2 ] pose [ 3 3 0 0 ] )`
	for floor, isSLAMMap := range map[uint8]bool{254: true, 255: false} {
		file, problems := worldfile.Load(func(name string) ([]byte, error) {
			if name == "a.world" {
				return []byte(world), nil
			}
			return encodePGM(drawL(color.Black, color.Gray{floor}, color.Gray{205})), nil
		}, "a.world")
		if file == nil {
			t.Fatal(problems)
		}
		w, err := sim.New(sim.Config{World: file})
		if err != nil {
			t.Fatal(err)
		}
		if outside := scatterOutside(t, w, worldfile.Pose{}); (outside == 0) != isSLAMMap {
			t.Errorf("with a floor of grey %d, %d of 5 starts are in the grey yard", floor, outside)
		}
	}
}
