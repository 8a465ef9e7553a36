package rules

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

// publishNames publishes one reading under each of 500 names, and returns how many were refused.
func publishNames(c *brokertest.PlainClient, prefix, interf, reading string) (refused int) {
	for batch := range 5 {
		for i := range 100 {
			c.Say(brokertest.PublishText("1", fmt.Sprint(prefix, "_", batch, "_", i), interf, reading))
		}
		for range 100 {
			if reply := c.Expect("reply"); strings.Contains(reply, "raise limits.memory") {
				refused++
			} else if !strings.Contains(reply, `"ok":true`) {
				c.T.Fatal(reply)
			}
		}
	}
	return refused
}

func heapNow() (m runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m
}

func TestPublishedMemoryIsCounted(t *testing.T) {
	for interf, reading := range map[string]string{"custom": `{"heat":1}`, "laser": `{"ranges":[` + strings.Repeat("1,", 2000) + `1]}`} {
		// Simulated time stands during a measurement, so the broker's periodic work adds no garbage to it.
		measure := func(t *testing.T) {
			b := brokertest.BareBroker(t, func(c *config.Config) { c.Limits.Memory = 2 << 30 })
			c := brokertest.PlainHello(t, b.WebSocketURL())
			c.Watch("w", "laser.min < 0.5 || laser.bearing > 9")
			// The heap varies by about 2 MB, and earlier tests release memory. The median of large rounds is steady.
			const rounds = 5
			var growth []float64
			for round := range rounds {
				before := heapNow()
				publishNames(c, fmt.Sprint("r", round), interf, reading)
				publishNames(c, fmt.Sprint("s", round), interf, reading)
				time.Sleep(time.Second) // until the robots' records are stored
				synctest.Wait()
				growth = append(growth, float64(heapNow().HeapAlloc)-float64(before.HeapAlloc))
			}
			slices.Sort(growth)
			used := growth[rounds/2]
			counted := brokertest.Sum(brokertest.Scrape(t, b), "callboard_overlay_memory_bytes") / rounds
			t.Logf("the rounds added %.0f bytes; each counted %.0f", growth, counted)
			if counted < used || counted > 4*used {
				t.Error("want a count of 1 to 4 times the live heap")
			}
		}
		t.Run(interf, func(t *testing.T) { rig.Simulate(t, measure) })
	}
}

func TestPublishedMemoryIsLimited(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, func(c *config.Config) { c.Limits.Memory = 20 << 20 })
		c := brokertest.PlainHello(t, b.WebSocketURL())
		refused := publishNames(c, "r", "custom", `{"heat":1}`)
		if n := len(brokertest.RobotsNow(t, b)); refused < 200 || refused > 300 || n != 500-refused {
			t.Errorf("%d names were refused and %d are listed, want about 250 each", refused, n)
		}
		c.Heat("r_0_0", 2) // existing robots continue
		c.Goodbye()
		brokertest.Until(t, "the memory is released", func() bool { return brokertest.Sum(brokertest.Scrape(t, b), "callboard_overlay_memory_bytes") < 1<<20 })
		brokertest.PlainHello(t, b.WebSocketURL()).Heat("new", 1)
	})
}

// Allocation stands in for time: it was the roster's copies that took both.
func TestPublishingNamesIsLinear(t *testing.T) {
	systemtest.Require(t)
	for _, condition := range []string{"custom.heat > 5", "nearest.distance < 1"} {
		t.Run(condition, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := brokertest.BareBroker(t, func(c *config.Config) { c.Broker.Heartbeat, c.Limits.Memory = 30, 1<<30 })
				c := brokertest.PlainHello(t, b.WebSocketURL())
				brokertest.PlainHello(t, b.WebSocketURL()).Watch("w", condition, `"robots":["r0_0_0"]`)
				var allocated []uint64
				for round := range 5 {
					before := heapNow()
					publishNames(c, fmt.Sprint("r", round), "custom", `{"heat":1}`)
					allocated = append(allocated, heapNow().TotalAlloc-before.TotalAlloc)
				}
				if min(allocated[3], allocated[4]) > allocated[0]*3/2 {
					t.Errorf("each 500 names allocated %d bytes, want no growth", allocated)
				}
			})
		})
	}
}
