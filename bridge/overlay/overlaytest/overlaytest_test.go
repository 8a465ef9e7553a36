package overlaytest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"callboard/internal/testing/soaktest"
	"callboard/internal/testing/systemtest"
)

// TestMain lets garbage grow: schedules make much of it, and keep little. And
// it has rapid choose the same every time, as everything here does:
// -rapid.seed looks further.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	flag.Parse()
	if seed := flag.Lookup("rapid.seed"); seed.Value.String() == "0" {
		if err := seed.Value.Set("1"); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

var kinds = []struct {
	name string
	Config
	marks []string // hard cases that the schedules must reach
}{
	{"no faults", Config{Kind: NoFaults}, []string{"notified", "skipped", "gaps", "quiet roam", "quiet update", "quiet unsubscribe", "cut replays", "notified without a store", "notified with messages", "robot up", "robot away", "robot overflow"}},
	{"faults", Config{Kind: Faults}, []string{"notified", "skipped", "gaps", "warned", "cuts", "frames lost", "cut replays", "crashes", "paused", "doubles", "intruders", "taken over", "repeated", "out of reach"}},
	{"old store", Config{Kind: OldStore}, []string{"notified", "gaps", "cuts", "frames lost", "crashes", "paused", "went back", "ends"}},
	{"restores", Config{Kind: Restores}, []string{"notified", "went back", "ends"}},
	{"restores, every", Config{Kind: Restores, Every: true}, []string{"notified", "went back", "ends"}},
	{"ring", Config{Kind: Ring}, []string{"changes", "first readings raced"}},
	{"amnesia", Config{Kind: Amnesia}, []string{"notified", "gaps", "cuts", "frames lost", "cut replays", "crashes", "doubles", "intruders", "taken over", "paused", "stores lost", "stores torn", "ends"}},
	{"absent", Config{Kind: Absent}, []string{"notified", "skipped", "gaps", "cuts", "frames lost", "crashes", "changed away", "changes"}},
	{"no faults, every", Config{Kind: NoFaults, Every: true}, []string{"notified", "skipped", "gaps", "quiet roam", "quiet subscribe", "quiet update", "quiet unsubscribe", "cut replays", "notified without a store", "notified with messages", "robot up", "robot away", "robot overflow", "bulletins", "twins", "refused in the end"}},
	{"faults, every", Config{Kind: Faults, Every: true}, []string{"notified", "skipped", "gaps", "cuts", "frames lost", "cut replays", "crashes", "paused", "doubles", "intruders", "taken over", "repeated", "out of reach", "parts", "served by a part", "twins", "twin's readings", "refused in the end"}},
	{"old store, every", Config{Kind: OldStore, Every: true}, []string{"notified", "gaps", "cuts", "frames lost", "crashes", "paused", "went back", "ends", "parts", "served by a part", "twins", "twin's readings", "refused in the end"}},
	{"absent, every", Config{Kind: Absent, Every: true}, []string{"notified", "skipped", "gaps", "cuts", "frames lost", "crashes", "changed away", "changes"}},
	{"anew", Config{Kind: Anew}, []string{"notified", "cuts", "crashes", "changes", "begun anew"}},
	{"anew, every", Config{Kind: Anew, Every: true}, []string{"notified", "cuts", "crashes", "changes", "begun anew"}},
	{"late store", Config{Kind: Late}, []string{"notified", "cuts", "crashes", "changes", "kept late", "kept unheard", "refused"}},
	{"late store, every", Config{Kind: Late, Every: true}, []string{"notified", "cuts", "crashes", "changes", "kept late", "kept unheard", "refused"}},
	{"flapping", Config{Kind: Flapping}, []string{"robot up", "robot away", "robot overflow"}},
	{"flapping, every", Config{Kind: Flapping, Every: true}, []string{"robot up", "robot away", "robot overflow"}},
	{"blackout", Config{Kind: Blackout}, []string{"blackouts", "out of reach"}},
	{"blackout, every", Config{Kind: Blackout, Every: true}, []string{"blackouts", "out of reach"}},
	{"handover", Config{Kind: Handover}, []string{"changes", "corrected", "repeated", "read during a handover", "restarted without doubt"}},
	{"handover, every", Config{Kind: Handover, Every: true}, []string{"changes", "corrected", "repeated", "read during a handover", "restarted without doubt"}},
	{"returns", Config{Kind: Returns}, []string{"changes", "corrected", "crashes"}},
	{"returns, every", Config{Kind: Returns, Every: true}, []string{"changes", "corrected", "crashes"}},
	{"edits", Config{Kind: Edits}, []string{"changes", "robot away"}},
	{"edits, every", Config{Kind: Edits, Every: true}, []string{"changes", "robot away"}},
	{"backups", Config{Kind: Backups}, []string{"notified", "went back"}},
	{"backups, every", Config{Kind: Backups, Every: true}, []string{"notified", "went back"}},
	{"breaks", Config{Kind: Breaks}, []string{"notified", "robot away"}},
	{"breaks, every", Config{Kind: Breaks, Every: true}, []string{"notified", "robot away"}},
	{"unread", Config{Kind: Unread}, []string{"changes", "corrected", "crashes"}},
	{"unread, every", Config{Kind: Unread, Every: true}, []string{"changes", "corrected", "crashes"}},
	{"detours", Config{Kind: Detours}, []string{"changes", "robot away"}},
	{"detours, every", Config{Kind: Detours, Every: true}, []string{"changes", "robot away"}},
	{"overlaps", Config{Kind: Overlaps}, []string{"changes", "corrected", "read during a handover"}},
	{"overlaps, every", Config{Kind: Overlaps, Every: true}, []string{"changes", "corrected", "hello after a duplicate"}},
	{"retained", Config{Kind: Retained}, []string{"changes"}},
	{"overtakes", Config{Kind: Overtakes}, []string{"changes", "robot away"}},
	{"mobile", Config{Kind: Mobile}, []string{"notified", "skipped", "gaps", "cuts", "frames lost", "cut replays", "crashes", "paused", "parts", "met", "served by a part", "costs changed", "improved"}},
	{"amnesia, every", Config{Kind: Amnesia, Every: true}, []string{"notified", "gaps", "cuts", "frames lost", "cut replays", "crashes", "doubles", "intruders", "taken over", "paused", "stores lost", "stores torn", "ends", "parts", "served by a part", "twins", "twin's readings", "refused in the end"}},
	{"crowded", Config{Kind: Crowded}, []string{"alarms beside a backlog", "replaced on a link", "robot away"}},
	{"crowded, every", Config{Kind: Crowded, Every: true}, []string{"alarms beside a backlog", "replaced on a link", "robot away"}},
	{"congested", Config{Kind: NoFaults, Congested: true}, []string{"notified", "replaced on a link", "robot away"}},
	{"congested, faults", Config{Kind: Faults, Congested: true}, []string{"notified", "replaced on a link", "frames lost", "crashes"}},
	{"congested, absent, every", Config{Kind: Absent, Congested: true, Every: true}, []string{"notified", "replaced on a link", "changed away"}},
	{"congested, flapping, every", Config{Kind: Flapping, Congested: true, Every: true}, []string{"robot up", "robot away", "robot overflow"}},
	{"congested, handover", Config{Kind: Handover, Congested: true}, []string{"changes", "corrected"}},
	{"congested, detours", Config{Kind: Detours, Congested: true}, []string{"changes", "robot away"}},
	{"paced, faults", Config{Kind: Faults, Paced: true}, []string{"notified", "crashes"}},
	{"paced, handover", Config{Kind: Handover, Paced: true}, []string{"changes", "corrected"}},
	{"mobile, overdue", Config{Kind: Mobile, Overdue: true}, []string{"notified", "gaps", "cuts", "crashes", "costs changed", "improved", "salvaged"}},
}

// known is how many schedules of each kind a run has at least; up to there
// marks are known to be reached. held is how many have been seen to hold:
// CALLBOARD_SEEDS_FOR does not look further, so that what it finds is what a
// change has broken.
const (
	known = 400
	held  = 2_000
)

// TestSchedules runs random schedules of each kind from seed 0. Some run twice.
// CALLBOARD_SEEDS_FOR ("60s") adds further seeds while a kind has time left: see share.
// CALLBOARD_SOAK says how many seeds, or how long, on all processors;
// CALLBOARD_SOAK_FROM the first.
func TestSchedules(t *testing.T) {
	plan := seeds{count: soaktest.Count(t, known)}
	workers := 1
	if plan.length = share(t); plan.length > 0 {
		plan.most = held
	}
	if soak := os.Getenv("CALLBOARD_SOAK"); soak != "" {
		workers = max(1, runtime.GOMAXPROCS(0)/len(kinds))
		if n, err := strconv.ParseUint(soak, 10, 64); err == nil {
			plan.count, plan.length, plan.most = n, 0, 0
		} else {
			plan.goOn(t, soak)
			plan.most = 0
		}
		plan.from = soaktest.FirstSeed(t)
	}
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			s := seeds{from: plan.from, count: plan.count, length: plan.length, most: plan.most, Config: k.Config, began: time.Now(), reached: map[string]int{}}
			var running sync.WaitGroup
			for range workers {
				running.Go(s.run)
			}
			running.Wait()
			for _, wrong := range s.wrong {
				t.Error(wrong)
			}
			if s.wrong != nil {
				return
			}
			for _, m := range k.marks {
				if s.reached[m] == 0 && s.given >= known {
					t.Errorf("no schedule reached: %s", m)
				}
			}
			t.Logf("%d schedules in %s: %v", s.given, time.Since(s.began).Round(time.Second), s.reached)
		})
	}
}

// share returns how long one kind of schedules may run. CALLBOARD_SEEDS_FOR is the budget of
// the whole package, divided equally among the kinds of TestSchedules and TestTasks.
// Under -short there is no budget, so every run has the same seeds.
func share(t *testing.T) time.Duration {
	if systemtest.IsShort(t) {
		return 0
	}
	budget, err := time.ParseDuration(cmp.Or(os.Getenv("CALLBOARD_SEEDS_FOR"), "0"))
	if err != nil {
		t.Fatalf("CALLBOARD_SEEDS_FOR: %v", err)
	}
	return budget / time.Duration(len(kinds)+len(taskKinds))
}

// seeds is what several workers run.
type seeds struct {
	Config
	from   uint64        // the first
	count  uint64        // how many at least
	length time.Duration // and how long; 0: no longer
	most   uint64        // but no more than these; 0: not bounded
	began  time.Time

	mu      sync.Mutex
	given   uint64
	reached map[string]int
	wrong   []string // what did not hold, one a seed
}

// maxWrong is after how many seeds that do not hold a run ends.
const maxWrong = 20

func (s *seeds) goOn(t *testing.T, length string) {
	var err error
	if s.length, err = time.ParseDuration(length); err != nil {
		t.Fatalf("%q is neither a number nor a time", length)
	}
}

// next returns a seed to run, false when there are enough.
func (s *seeds) next() (seed uint64, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.wrong) >= maxWrong || s.most > 0 && s.given >= s.most || s.given >= s.count && time.Since(s.began) >= s.length {
		return 0, false
	}
	s.given++
	return s.from + s.given - 1, true
}

func (s *seeds) run() {
	for {
		seed, more := s.next()
		if !more {
			return
		}
		run := once
		if runsTwice(seed) {
			run = twice
		}
		marks, wrong := run(seed, s.Config)
		s.mu.Lock()
		for m, n := range marks {
			s.reached[m] += n
		}
		if wrong != "" {
			s.wrong = append(s.wrong, wrong)
		}
		s.mu.Unlock()
	}
}

// runsTwice selects the seeds that are checked for determinism. A sample is enough, because
// a dependence on map order shows in many schedules.
func runsTwice(seed uint64) bool { return seed < 64 || seed%32 == 0 }

func once(seed uint64, cfg Config) (marks map[string]int, wrong string) {
	cfg.Once = true
	r, err := Run(Seed(seed), cfg)
	return r.Marks, failed(seed, cfg, err)
}

func failed(seed uint64, cfg Config, err error) string {
	if err == nil {
		return ""
	}
	every := ""
	if cfg.Every {
		every = "CALLBOARD_EVERY=1 "
	}
	if cfg.Overdue {
		every += "CALLBOARD_OVERDUE=1 "
	}
	if cfg.Congested {
		every += "CALLBOARD_CONGESTED=1 "
	}
	if cfg.Paced {
		every += "CALLBOARD_PACED=1 "
	}
	return fmt.Sprintf("seed %d: %v\n(%sCALLBOARD_KIND=%d CALLBOARD_SEED=%d go test -run TestSeed shows its steps)", seed, err, every, cfg.Kind, seed)
}

// twice runs a seed two times, which must do the same.
func twice(seed uint64, cfg Config) (marks map[string]int, wrong string) {
	r, err := Run(Seed(seed), cfg)
	if err != nil {
		return nil, failed(seed, cfg, err)
	}
	if again, err := Run(Seed(seed), cfg); err != nil || again.Hash != r.Hash {
		return nil, fmt.Sprintf("seed %d: it runs another way the second time: %x, %x (%v)", seed, r.Hash, again.Hash, err)
	}
	return r.Marks, ""
}

// TestRapid lets rapid choose, which shrinks what it finds.
func TestRapid(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				left := 3000
				choice := Draw(func(n int) int {
					if left--; left < 0 || n == 1 {
						return 0
					}
					return rapid.IntRange(0, n-1).Draw(t, "")
				})
				if _, err := Run(choice, k.Config); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

// TestHardSeeds runs schedules that once failed, each for another reason.
func TestHardSeeds(t *testing.T) {
	for _, hard := range []struct {
		Config
		seeds []uint64
	}{
		{Config{Kind: NoFaults}, []uint64{613, 1466, 1647, 1967, 2229, 2588, 2719, 3722, 4272, 6054, 16415, 17578, 21302, 22888, 32720, 34386, 47155, 207438, 322727, 663003, 1061065825144}},
		{Config{Kind: Faults}, []uint64{700, 891, 909, 985, 991, 2182, 2245, 9373, 10878, 11207, 15377, 17637, 20041, 22684, 22861, 33767, 36785, 115967, 331433, 386592, 479132, 505057, 556324}},
		{Config{Kind: Absent}, []uint64{2433, 13730, 215172, 383301, 483499, 495747, 940100, 1429705135451}},
		{Config{Kind: Amnesia}, []uint64{3887, 19221, 20129, 232204, 232977, 512913}},
		{Config{Kind: OldStore}, []uint64{1152, 1663, 2137, 5943, 8331, 9653, 10425, 17286, 19380, 21264, 21852, 22985, 35999, 43448, 44228, 46815, 49825, 307492, 324240, 351643, 384269, 429906, 448845, 516694, 564257, 642173, 682402, 763171, 890619, 2469002186, 593010350009800}},
		{Config{Kind: NoFaults, Every: true}, []uint64{11, 107, 4065, 25370, 27176, 28734, 265941, 288584, 7700009802, 72204719519386, 67217663803008, 368731415005843, 1054945566001690}},
		{Config{Kind: Faults, Every: true}, []uint64{71, 12125, 15263, 19415, 19980, 102009, 102105, 110896, 114440, 121976, 149476, 317447, 325672}},
		{Config{Kind: Amnesia, Every: true}, []uint64{226, 2318, 12131, 770000000634, 321821871246}},
		{Config{Kind: OldStore, Every: true}, []uint64{13114, 15587, 342527, 321821871461, 2469006549, 72204719528852, 137433228000}},
		{Config{Kind: Absent, Every: true}, []uint64{9382, 32020, 41871, 101565, 105063, 114692, 348179, 1262886654199, 167896291029673, 353625518001991}},
		{Config{Kind: Anew}, []uint64{16021, 20374, 146417, 240531, 334019, 479302, 507566, 641919, 93878, 1061065825531}},
		{Config{Kind: Anew, Every: true}, []uint64{24474, 112695, 113543, 117818, 118962, 416477, 2469005907}},
		{Config{Kind: Flapping, Every: true}, []uint64{105447, 310327, 426402, 1262886655693}},
		{Config{Kind: Blackout, Every: true}, []uint64{110820, 112607, 114704, 115442, 300612, 445316, 67616, 1061065824506, 56464408701672}},
		{Config{Kind: Handover}, []uint64{990006987, 314741334007961}},
		{Config{Kind: Handover, Every: true}, []uint64{990007046, 990014824, 12830964663434, 56464408701277}},
		{Config{Kind: Restores}, []uint64{374339826011226, 932154023011172}},
		{Config{Kind: Restores, Every: true}, []uint64{3968891250002, 67217663802160, 67217663803444}},
		{Config{Kind: Edits, Every: true}, []uint64{67217663805796}},
		{Config{Kind: Returns}, []uint64{26311342619828}},
		{Config{Kind: Late}, []uint64{640, 915660349004506}},
		{Config{Kind: Late, Every: true}, []uint64{1953, 109781, 308014, 21, 1061065824605, 189149782020340}},
		{Config{Kind: Flapping}, []uint64{329292, 357725, 433764, 30813, 203633, 7700010298, 72204719523578}},
		{Config{Kind: Detours}, []uint64{1049155112011449}},
		{Config{Kind: Ring}, []uint64{72204719524920, 667961670005124}},
		{Config{Kind: Blackout}, []uint64{56173}},
		{Config{Kind: Mobile, Overdue: true}, []uint64{2000259, 1017}},
		{Config{Kind: Mobile}, []uint64{698, 3579, 14541, 18182, 18776, 19277, 110952, 115123, 281858, 306323, 307932, 337629, 339562, 409583, 425254}},
	} {
		for _, seed := range hard.seeds {
			if _, wrong := twice(seed, hard.Config); wrong != "" {
				t.Error(wrong)
			}
		}
	}
}

// FuzzSchedule lets a fuzzer's bytes choose.
func FuzzSchedule(f *testing.F) {
	for seed := range uint64(6) {
		c := Seed(seed)
		b := []byte{byte(seed)}
		for range 2000 {
			b = append(b, byte(c.Intn(256)))
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) == 0 || len(b) > 20_000 {
			return
		}
		if _, err := Run(Bytes(b[1:]), Config{Kind: Kind(b[0] % 10), Every: b[0]/10%2 == 1}); err != nil {
			t.Fatal(err)
		}
	})
}

// TestSeed runs the schedule of CALLBOARD_SEED with all its steps.
func TestSeed(t *testing.T) {
	text := os.Getenv("CALLBOARD_SEED")
	if text == "" {
		t.Skip("CALLBOARD_SEED is not set")
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	kind, _ := strconv.Atoi(os.Getenv("CALLBOARD_KIND"))
	cfg := Config{Kind: Kind(kind), Every: os.Getenv("CALLBOARD_EVERY") != "", Overdue: os.Getenv("CALLBOARD_OVERDUE") != "", Log: t.Logf}
	cfg.Congested = os.Getenv("CALLBOARD_CONGESTED") != ""
	cfg.Paced = os.Getenv("CALLBOARD_PACED") != ""
	if _, err := Run(Seed(seed), cfg); err != nil {
		t.Fatal(err)
	}
}
