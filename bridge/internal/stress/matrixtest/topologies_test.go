package matrixtest

import (
	"fmt"
	"io"
	"math"
	"net"
	"regexp"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/extensions/nats/pool"
	"callboard/internal/testing/rig"
)

type topology string

const (
	one     topology = "one"
	linked  topology = "linked" // each broker has one of the robots
	pair    topology = "pair"
	witness topology = "witness" // a pair with one
	pooled  topology = "pool"    // only in real time
)

// deployment is the running brokers of a topology.
type deployment struct {
	topology topology
	brokers  []*rig.Broker // without a witness
	gateways []string      // of the first robot
	pair     *rig.Pair
	link     *rig.Host // carries the traffic between linked brokers
	nats     natstest.Servers
}

func (w *world) deploy(top topology) {
	w.topology = top
	switch top {
	case one:
		w.brokers = []*rig.Broker{w.Broker("b0", w.tables(w.robots)+w.gatewayTable())}
	case linked:
		w.deployLinked(w.tables(w.robots[:1])+w.gatewayTable(), w.tables(w.robots[1:]))
	case pair, witness:
		w.pair = w.Pair(rig.PairConfig{Text: w.tables(w.robots), Heartbeat: 0.4, HasWitness: top == witness})
		w.brokers = w.pair.Sides[:]
		w.gateways = w.pair.Gateways[:]
	case pooled:
		w.deployPool()
	}
}

func (w *world) gatewayTable() string {
	if !w.usesGateway {
		return ""
	}
	w.gateways = []string{w.FreeAddress()}
	return fmt.Sprintf("[gateway]\nlisten = %q\n", w.gateways[0])
}

var rosTable = regexp.MustCompile(`(?m)^\[\[ros\]\]\n(\w.*\n)*`)

// tables returns the recipe, and the configuration of a broker's robots.
func (w *world) tables(robots []*robot) string {
	const rosAddress = "ws://localhost:8765" // as in the manual
	recipes, err := loadRecipes()
	w.Must(err)
	text := rosTable.ReplaceAllString(recipes[w.recipe], "")
	if w.publishes != nil && w.publishes.recipeText != "" {
		text = w.publishes.recipeText
	}
	for _, r := range robots {
		name := r.truth().name
		if w.isROS {
			table := rosTable.FindString(recipes[w.recipe] + recipes["wall"])
			if !strings.Contains(table, rosAddress) {
				w.Fatalf("the recipe's bridge is not at %s", rosAddress)
			}
			text += strings.Replace(table, rosAddress, r.address, 1)
		} else if w.topology != pooled {
			text += rig.PlayerTable(r.address, name) + "world = 'w'\n"
		}
		heading := "[robot." + name + "]"
		if !strings.Contains(text, heading) {
			text += heading + "\n"
		}
		yaw := 0.0
		if r.isOncoming {
			yaw = math.Pi
		}
		settings := fmt.Sprintf("\norigin = [%g, %d, %g]\nmax_speed = 1.0", r.x, slices.Index(w.robots, r), yaw)
		text = strings.Replace(text, heading, heading+settings, 1)
	}
	return text
}

func (w *world) deployLinked(texts ...string) {
	const head = "links = %q\n[registry]\nmode = 'every'\n[[neighbour]]\nid = 'b%d'\naddress = %q\n"
	w.link = w.NewHost()
	links := []string{w.FreeAddress(), w.FreeAddress()}
	for i, text := range texts {
		text = fmt.Sprintf(head, links[i], 1-i, w.relayTo(links[1-i])) + text
		w.brokers = append(w.brokers, w.Broker(fmt.Sprint("b", i), text))
	}
}

// relayTo returns an address on the link's host that leads to a target.
func (w *world) relayTo(target string) string {
	address := w.FreeAddress()
	listener, err := w.link.Listen(address)
	w.Must(err)
	w.Cleanup(func() { listener.Close() })
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		to.Close()
	}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := w.link.Dial(w.Context(), target)
			if err != nil {
				near.Close()
				continue
			}
			go forward(near, far)
			go forward(far, near)
		}
	}()
	return address
}

func (w *world) deployPool() {
	w.nats = natstest.For(w, 1)
	conn, err := natsconn.Connect(w.Context(), config.NATS{Servers: w.nats.URLs()}, natsconn.Options{})
	w.Must(err)
	defer conn.Close()
	bucket, err := pool.Create(w.Context(), conn, config.Fleet{Name: "lab", Replicas: 1})
	w.Must(err)
	w.Must(bucket.Add(w.Context(), []config.Player{{Address: w.robots[0].address, Robot: "r0"}}))
	text := w.tables(w.robots) + "[pool]\nname = 'lab'\n" + w.nats.TOML()
	w.deployLinked(text, text)
}

// owner returns the broker that drives the first robot. It waits until a pair is in sync.
func (w *world) owner() *rig.Broker {
	if w.pair != nil {
		return w.brokers[w.pair.AwaitSync()]
	}
	index := 0
	if w.topology == pooled {
		w.Until("a broker has claimed the robot", func() bool {
			index = slices.IndexFunc(w.brokers, w.readsRobot)
			return index >= 0
		})
	}
	return w.brokers[index]
}

// readsRobot reports whether a broker of a pool is connected to the robot itself.
func (w *world) readsRobot(b *rig.Broker) bool {
	var robots []struct{ State, Broker string }
	if w.GetJSON(b.URL+"/api/robots", &robots) != nil || len(robots) == 0 {
		return false
	}
	id := fmt.Sprint("b", slices.Index(w.brokers, b))
	return robots[0].State == "up" && (robots[0].Broker == id || robots[0].Broker == "")
}

func (w *world) peerOf(b *rig.Broker) *rig.Broker { return w.brokers[1-slices.Index(w.brokers, b)] }

func (w *world) robotsOf(b *rig.Broker) []*robot {
	if w.topology != linked {
		return w.robots
	}
	if b == w.brokers[0] {
		return w.robots[:1]
	}
	return w.robots[1:]
}

func (w *world) awaitRobots() {
	owner := w.owner()
	owner.AwaitRobots(len(w.robotsOf(owner)))
}
