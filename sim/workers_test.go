package sim

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

// threads gives every worker a share, last items first.
type threads struct{ n, used int }

func (p *threads) Len() int { return p.n }

func (p *threads) Each(workers, items int, do func(worker, item int)) {
	p.used = max(p.used, workers)
	var all sync.WaitGroup
	for worker := range workers {
		all.Go(func() {
			for item := items - 1 - worker; item >= 0; item -= workers {
				do(worker, item)
			}
		})
	}
	all.Wait()
}

func TestSameBytesOnAnyThreads(t *testing.T) {
	text := strings.Replace(crowd(81), "samples 180", "samples 180 noise [ 0.001 0.01 0.5 ]", 1)
	for i := range maxSights + 2 { // some heights have no sight, and sonars never do
		text += fmt.Sprintf("position ( pose [ %d 1 0 0 ] size [ 0.3 0.3 0.1 ] ranger ( pose [ 0 0 0.0%d 0 ] sensor ( fov 360 samples 90 ) sensor ( samples 1 ) ) )\n", 2*i-5, i)
	}
	digest := func(workers Workers) string {
		w, sum := loadText(t, text), sha256.New()
		wanderers := NewWanderers(w, 1)
		for step := range 40 {
			if step == 3 {
				w.SetWorkers(workers)
			}
			wanderers.Drive()
			w.Step()
			for _, m := range w.Updated() {
				values := []float64{m.global.X, m.global.Y, m.global.A}
				if m.ranger != nil {
					values = slices.Concat(slices.Concat(m.ranger.ranges, m.ranger.returned)...)
				}
				if err := binary.Write(sum, binary.LittleEndian, values); err != nil {
					t.Fatal(err)
				}
			}
		}
		return string(sum.Sum(nil))
	}
	want, available := digest(nil), vectors
	defer func() { vectors = available }()
	for _, vectors = range []bool{available, false} {
		for _, n := range []int{2, 3, 7} {
			p := &threads{n: n}
			if got := digest(p); got != want || p.used != n {
				t.Errorf("%d of %d threads, vectors %v: digest %x, want %x", p.used, n, vectors, got, want)
			}
		}
	}
}

// Models are updated in file order, so only the later ranger sees this step's paddles.
func TestRangersAroundAGripper(t *testing.T) {
	const eye = "ranger ( name %q alwayson 1 pose [ 1 0 0 180 ] sensor ( fov 60 samples 180 ) )\n"
	w := loadText(t, fmt.Sprintf(eye+`gripper ( name "g" alwayson 1 size [ 0.4 1 1 ] paddle_size [ 0.66 0.1 1 ] )`+"\n"+eye, "before", "after"))
	before, after := w.Find("before").ranger, w.Find("after").ranger
	w.Step()
	w.Find("g").Gripper().Close()
	for step := range 5 {
		last := slices.Clone(after.Ranges(0))
		w.Step()
		if !slices.Equal(before.Ranges(0), last) || slices.Equal(after.Ranges(0), last) {
			t.Fatalf("step %d: the first ranger must see the previous paddles, and the second the new ones", step)
		}
	}
}

func TestTogetherAtTheLongestReach(t *testing.T) {
	needVectors(t)
	w := loadText(t, strings.Replace(crowd(30), "range [ 0 8 ]", fmt.Sprintf("range [ 0 %g ]", (maxBundleReach-1)*0.02), 1))
	wanderers := NewWanderers(w, 1)
	for range 50 {
		wanderers.Drive()
		w.Step()
		for _, m := range w.Robots() {
			alike(t, m.Rangers()[0].ranger)
		}
	}

	// Rounding errors are too rare to sample, so the bound itself is checked: a walk
	// multiplies twice the reach by up to two regions' steps.
	if product := 2 * maxBundleReach * (2<<regionBits + 1); product > 1<<24 {
		t.Errorf("a walk reaches %d, which float32 does not hold exactly", product)
	}

	// The crowd's walls end every ray early. These rays cross empty regions, and some miss.
	far := func(cells float64) *Ranger {
		w := loadText(t, fmt.Sprintf(`resolution 0.02
model ( size [ 0.2 40 1 ] pose [ 100 0 0 20 ] )
position ( name "r" size [ 0.4 0.4 0.2 ] ranger ( alwayson 1 sensor ( range [ 0 %g ] fov 40 samples 720 ) ) )`, cells*0.02))
		w.Step()
		w.Step()
		return w.Find("r").Rangers()[0].ranger
	}
	r := far(maxBundleReach - 1)
	alike(t, r)
	if near, longest := slices.Min(r.Ranges(0)), slices.Max(r.Ranges(0)); near < 90 || near > 100 || longest < 1000 {
		t.Errorf("ranges from %g to %g m, want the wall and the full reach", near, longest)
	}
	r = far(maxBundleReach + 1)
	c, n := &r.model.world.caster, len(r.ranges[0])
	r.aim(c, 0, n)
	if c.prepare(); c.together(r.model.root, make([]float64, n, n+lanes), make([]float64, n, n+lanes)) {
		t.Error("rays beyond the longest reach go together")
	}
}
