package pair

import (
	"context"
	"net"
	"time"
)

// scheduler runs the goroutines whose heartbeats must be on time (H8).
type scheduler struct {
	prepareProcess func()
	prepareThread  func()
	pin            func(processor int)
	sleep          func(time.Duration)
}

// systemScheduler gives them threads of their own, which go before others.
func systemScheduler() scheduler {
	prepareProcess := func() {
		Hasten()
		lockProgram()
		roomForThreads()
	}
	return scheduler{prepareProcess: prepareProcess, prepareThread: ahead, pin: pin, sleep: sleep}
}

// goScheduler uses only Go's clock, which can be simulated. Each sleep advances that clock.
func goScheduler() scheduler {
	return scheduler{
		prepareProcess: func() {},
		prepareThread:  func() {},
		pin:            func(int) {},
		sleep:          func(length time.Duration) { time.Sleep(max(length, time.Microsecond)) },
	}
}

func (p *Pair) dialWithin(ctx context.Context, timeout time.Duration, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if p.cfg.Dial != nil {
		return p.cfg.Dial(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
