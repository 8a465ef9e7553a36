package robots

import (
	"runtime/pprof"
	"sync"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

func TestALapWithoutTheCPUCostsNothing(t *testing.T) {
	systemtest.Require(t) // measures CPU time
	if _, known := threadTime(); !known {
		t.Skip("this system does not report the CPU time of a thread")
	}
	var cpu cpuTime
	cpu.start()
	defer cpu.stop()
	if lap, earlier := cpu.limit(time.Hour, time.Minute); lap+earlier > time.Second {
		t.Errorf("laps in which the thread has hardly run cost %v and %v", lap, earlier)
	}
	const work = 20 * time.Millisecond
	begun, _ := threadTime()
	for now := begun; now-begun < work; {
		now, _ = threadTime()
	}
	if lap, _ := cpu.limit(work, 0); lap != work {
		t.Errorf("%v of work cost %v", work, lap)
	}
}

func TestShortReadingsAreChargedTogether(t *testing.T) {
	systemtest.Require(t) // measures CPU time
	if _, known := threadTime(); !known {
		t.Skip("this system does not report the CPU time of a thread")
	}
	var cpu cpuTime
	cpu.start()
	begun, _ := threadTime()
	for now := begun; now-begun < quantum; {
		now, _ = threadTime()
	}
	cpu.stop()
	cpu.start()
	defer cpu.stop()
	if _, earlier := cpu.limit(0, quantum); earlier != quantum {
		t.Errorf("%v of work on the reading before cost %v", quantum, earlier)
	}
}

// On a busy machine, each robot's goroutine waits for a CPU in the middle of a reading.
func TestWaitingRobotsKeepFewThreads(t *testing.T) {
	if _, known := threadTime(); !known {
		t.Skip("this system does not report the CPU time of a thread")
	}
	robots := int(maxTimed) + 400
	before := pprof.Lookup("threadcreate").Count()
	var started, ended sync.WaitGroup
	resume := make(chan struct{})
	started.Add(robots)
	for range robots {
		ended.Go(func() {
			var cpu cpuTime
			cpu.start()
			started.Done()
			<-resume
			cpu.stop()
		})
	}
	started.Wait()
	added := pprof.Lookup("threadcreate").Count() - before
	close(resume)
	ended.Wait()
	if added > int(maxTimed)+100 {
		t.Errorf("%d robots took %d threads, expected about %d", robots, added, maxTimed)
	}
	var cpu cpuTime
	cpu.start()
	defer cpu.stop()
	if !cpu.isRunning {
		t.Error("the threads were not given back")
	}
}
