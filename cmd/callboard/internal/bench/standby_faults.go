package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"callboard/bridge/benchtest"
	"callboard/cmd/callboard/internal/demo/pairprocess"
)

// fault is trouble of one side of a pair: it begins if on, else it is mended.
type fault func(s *pairprocess.Side, on bool) error

func killed(s *pairprocess.Side, on bool) error {
	if on {
		return s.Kill()
	}
	return s.Start()
}

func switched(s *pairprocess.Side, on bool) error {
	if !on {
		return nil
	}
	err := s.Switch()
	if errors.Is(err, pairprocess.ErrRefused) {
		return errOutOfStep
	}
	return err
}

func frozen(s *pairprocess.Side, on bool) error   { return freeze(s.Pid(), on) }
func diskFull(s *pairprocess.Side, on bool) error { return fillDisk(s.Pid(), on) }

func unplugged(s *pairprocess.Side, on bool) error {
	err := forward(!on, inner+s.Name, outer+s.Name)
	if on {
		s.Lost = time.Now()
	}
	return err
}

func cut(line string) fault {
	return func(s *pairprocess.Side, on bool) error { return forward(!on, line+s.Name) }
}

// powerCut takes away what a machine that loses its power may not have on its disk: the
// tails' ends, and that the store was of this boot. Nobody is told by a reset.
func powerCut(s *pairprocess.Side, on bool) error {
	if err := errors.Join(unplugged(s, on), killed(s, on)); err != nil || !on {
		return err
	}
	for _, name := range []string{"tail-0", "tail-1"} {
		tail := filepath.Join(s.Data(), name)
		info, err := os.Stat(tail)
		if err != nil {
			return err
		}
		if err := os.Truncate(tail, info.Size()/2); err != nil {
			return err
		}
	}
	return os.Remove(filepath.Join(s.Data(), "marker"))
}

// Whom a fault befalls, counted from the active side.
var (
	ofActive  = []int{0}
	ofStandby = []int{1}
	ofBoth    = []int{0, 1}
)

// troubles are what the case faults draws from.
var troubles = []struct {
	name  string
	fault fault
	sides []int
}{
	{"switch", switched, ofActive},
	{"active killed", killed, ofActive}, {"standby killed", killed, ofStandby}, {"both killed", killed, ofBoth},
	{"active frozen", frozen, ofActive}, {"standby frozen", frozen, ofStandby}, {"both frozen", frozen, ofBoth},
	{"active's power cut", powerCut, ofActive}, {"standby's power cut", powerCut, ofStandby}, {"both powers cut", powerCut, ofBoth},
	{"active's disk full", diskFull, ofActive}, {"standby's disk full", diskFull, ofStandby}, {"both disks full", diskFull, ofBoth},
	{"active unplugged", unplugged, ofActive}, {"standby unplugged", unplugged, ofStandby}, {"both unplugged", unplugged, ofBoth},
	{"inner line cut", cut(inner), ofActive}, {"active's outer line cut", cut(outer), ofActive}, {"standby's outer line cut", cut(outer), ofStandby},
	{"active mute inside", mute(inner), ofActive}, {"standby mute inside", mute(inner), ofStandby},
	{"active mute outside", mute(outer), ofActive}, {"standby mute outside", mute(outer), ofStandby},
}

// faults has all kinds of trouble happen, one after the other, each for up to 2 s.
func (r *pairRig) faults(ctx context.Context, v Values) error {
	random := rand.New(rand.NewPCG(uint64(v.Int("seed")), 7))
	times, declared, gaps := make([]int, len(troubles)), make([]int, len(troubles)), make([]int, len(troubles))
	var order []int
	for began := time.Now(); time.Since(began) < v.Duration("duration"); order = order[1:] {
		if len(order) == 0 {
			order = random.Perm(len(troubles))
		}
		t, before := troubles[order[0]], r.counts()
		if err := r.trouble(ctx, t.fault, t.sides, time.Duration(random.IntN(2000))*time.Millisecond); err != nil && !errors.Is(err, errOutOfStep) {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		times[order[0]]++
		switch after := r.counts(); {
		case after.Gaps > before.Gaps:
			gaps[order[0]]++
		case after.Declared > before.Declared:
			declared[order[0]]++
		}
	}
	for i, t := range troubles {
		r.report(t.name, float64(times[i]), "times")
		if declared[i] > 0 {
			r.report(t.name+", told of the robot", float64(declared[i]), "times")
		}
		if gaps[i] > 0 {
			r.report(t.name+", a gap", float64(gaps[i]), "times")
		}
	}
	return r.judge(ctx)
}

// trouble has a fault befall a pair that is whole, mends it, and looks at what has come of it.
func (r *pairRig) trouble(ctx context.Context, f fault, sides []int, length time.Duration) error {
	active, err := r.whole(ctx)
	for _, on := range []bool{true, false} {
		for _, i := range sides {
			if err == nil {
				err = f(r.Sides[active^i], on)
			}
		}
		if on && err == nil {
			err = rest(ctx, length)
		}
	}
	if err != nil {
		return err
	}
	return r.settle(ctx)
}

// calm stops one side after the other for less than T/2, 2 T apart. None is to take over.
// A machine that stands still itself makes a stop longer; what follows those is told apart.
func (r *pairRig) calm(ctx context.Context, v Values) error {
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	before, err := r.terms()
	if err != nil {
		return err
	}
	t, random := v.Duration("heartbeat"), rand.New(rand.NewPCG(uint64(v.Int("seed")), 7))
	stops, long, behindLong, longest := 0, 0, 0, time.Duration(0)
	var lastLong time.Time
	attached := r.programs[0].Now().Attached
	for began := time.Now(); time.Since(began) < v.Duration("duration"); stops++ {
		took, err := pause(r.Sides[stops%2].Pid(), time.Duration(random.Int64N(int64(t*45/100))))
		if err := errors.Join(err, rest(ctx, 2*t)); err != nil {
			return err
		}
		if longest = max(longest, took); took >= t/2 {
			long, lastLong = long+1, time.Now()
		}
		if now := r.programs[0].Now().Attached; now != attached { // a takeover
			if attached = now; time.Since(lastLong) < 10*t {
				behindLong++
			}
		}
	}
	after, err := r.terms()
	if err != nil {
		return err
	}
	r.report("stops", float64(stops), "")
	r.report("stops that came to T/2 or more", float64(long), "")
	r.report("longest stop", float64(longest)/1e6, "ms")
	r.report("takeovers", after[0]-before[0], "")
	r.report("of them within 10 T of such a stop", float64(behindLong), "")
	r.report("times alone", after[1]-before[1], "")
	return r.judge(ctx)
}

// terms counts those that the sides have begun by taking over, and by going on alone.
func (r *pairRig) terms() (count [2]float64, err error) {
	for _, s := range r.Sides[:2] {
		for i, way := range []string{"take", "alone"} {
			n, err := benchtest.Metric(s.HTTP(), fmt.Sprintf("callboard_standby_terms_total{way=%q}", way))
			if err != nil {
				return count, err
			}
			count[i] += n
		}
	}
	return count, nil
}
