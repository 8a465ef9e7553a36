package matrixtest

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

const programPeriod = 0.2 // s between a program's commands or readings

// redialPause is short, because a controller that returns late would miss a brief lapse of a limit.
const redialPause = 250 * time.Millisecond

// connect returns a client with all addresses. It prefers the last broker, so that its
// messages to the first robot cross the link.
func (w *world) connect(dial func(context.Context, string, string) (net.Conn, error)) *callboard.Client {
	config := callboard.Config{Dial: dial, BackoffMin: redialPause, BackoffMax: redialPause, Handle: func(callboard.Event) {}}
	for _, b := range slices.Backward(w.brokers) {
		config.Brokers = append(config.Brokers, b.URL)
	}
	c, err := w.NewHost().Connect(w.Context(), config)
	w.Must(err)
	w.Cleanup(c.Close)
	return c
}

// startController keeps asking for the robot's speed, whatever the replies are.
func startController(r *robot) {
	w := r.world
	c := w.connect(nil)
	w.repeat(0.041, programPeriod, func() {
		if w.now() < 0 {
			return
		}
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		_, _ = c.Command(ctx, callboard.Command{Robot: r.truth().name, Name: "velocity", Args: []any{r.asks, 0, 0, 1}})
		if ctx.Err() == nil {
			r.replies.Add(1)
		}
	})
}

// startGatewayProgram is startController for a Player program that tries each gateway in turn.
func startGatewayProgram(r *robot) {
	w := r.world
	dials := 0
	c, err := client.New(client.Config{
		Address: w.gateways[0],
		Handler: ignoreReadings{},
		Dial: func(ctx context.Context, _ string) (net.Conn, error) {
			dials++
			return w.Dial(ctx, w.gateways[dials%len(w.gateways)])
		},
		Open:       func(device player.Addr) bool { return device.Interf == player.InterfacePosition2D },
		BackoffMax: redialPause,
		Jitter:     w.Jitter,
	})
	w.Must(err)
	w.Go(func(ctx context.Context) error {
		if err := c.Run(ctx); ctx.Err() == nil {
			return err
		}
		return nil
	})
	w.repeat(0.041, programPeriod, func() {
		devices, _ := c.Devices()
		for _, device := range devices {
			if device.Interf == player.InterfacePosition2D && w.now() >= 0 {
				velocity := &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: r.asks}, State: 1}
				_ = c.Send(w.Context(), device, iface.CmdPosition2DVel, velocity)
			}
		}
	})
}

type ignoreReadings struct{}

func (ignoreReadings) Up([]client.Device)         {}
func (ignoreReadings) Changed(client.Device)      {}
func (ignoreReadings) Message(player.Header, any) {}
func (ignoreReadings) Round()                     {}
func (ignoreReadings) Overflow(uint64)            {}
func (ignoreReadings) Down(error)                 {}

// publication describes the readings of a program.
type publication struct {
	robot         string // "": the first robot
	kind          string // "": custom
	index         int
	idle          map[string]any
	triggered     map[string]any
	isChangesOnly bool
	freezes       bool   // when it hangs
	recipeText    string // replaces that of the recipe
	firstFault    fault  // it has this from before its first connection
}

// frozen is a program that neither publishes nor answers pings.
const frozen fault = "frozen"

// publisher waits for the answer to each reading, and queues its changes meanwhile.
// A short press therefore reaches a broker in the end.
type publisher struct {
	*publication
	world      *world
	host       *rig.Host
	client     *callboard.Client
	delayed    sync.WaitGroup
	lateWrites atomic.Int64
	name       string // of its robot, in the latest reading

	mu          sync.Mutex
	changes     []bool
	isTriggered bool
	fault       fault
	isCut       bool
	conns       []net.Conn
}

func startPublisher(w *world, what *publication) *publisher {
	p := &publisher{publication: what, world: w, host: w.NewHost(), changes: []bool{false}, fault: what.firstFault}
	w.Cleanup(p.delayed.Wait)
	p.client = w.connect(p.dial)
	w.repeat(0.067, programPeriod, p.publish)
	return p
}

func (p *publisher) dial(ctx context.Context, _, address string) (net.Conn, error) {
	conn, err := p.host.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isCut {
		conn.Close()
		return nil, net.ErrClosed
	}
	p.conns = append(p.conns, conn)
	return slowConn{conn, p}, nil
}

func (p *publisher) setCut(isCut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isCut = isCut
	for _, conn := range p.conns {
		conn.Close()
	}
	p.conns = nil
}

func (p *publisher) trigger(isTriggered bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.changes = append(p.changes, isTriggered)
}

func (p *publisher) fail(f fault) {
	p.mu.Lock()
	p.fault = f
	p.mu.Unlock()
	if f == frozen || f == hung && p.freezes {
		p.host.Cable.Stall()
	}
	if f == "" { // delayed writes must not be overtaken
		p.setCut(false)
	}
	if f == dead {
		p.client.Close()
	}
}

func (p *publisher) nextReading() (reading callboard.Reading, isDue bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	hasChanged := len(p.changes) > 0
	if hasChanged {
		p.isTriggered = p.changes[0]
		p.changes = p.changes[1:]
	}
	robot := cmp.Or(p.robot, p.world.robots[0].truth().name)
	hasChanged = hasChanged || robot != p.name
	p.name = robot
	reading = callboard.Reading{Robot: robot, Interface: p.kind, Index: p.index, Fields: p.idle}
	if p.isTriggered {
		reading.Fields = p.triggered
	}
	return reading, (p.fault == "" || p.fault == late) && (hasChanged || !p.isChangesOnly)
}

func (p *publisher) isLate() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.fault == late
}

func (p *publisher) publish() {
	reading, isDue := p.nextReading()
	if isDue && p.isLate() { // waiting for answers would make it look hung
		_, _ = p.client.StartPublish(p.world.Context(), reading)
	} else if isDue {
		_ = p.client.Publish(p.world.Context(), reading) // a refusal shows in the robot's motion
	}
}
