package condition

import (
	"fmt"
	"maps"
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/internal/sorting"
	"callboard/subscribe/view"
)

// zoneTable is an immutable index of a compiler's zones.
type zoneTable struct {
	byName map[string]*namedZone // includes removed zones, which programs may still refer to
	names  []string              // of the defined zones, sorted
}

// namedZone lets compiled programs follow changes to a zone.
type namedZone struct {
	polygon concurrent.Pointer[zone]
	removed atomic.Bool
	err     error // reported while it is removed
}

func (z *namedZone) holds(p *view.Position) bool { return z.polygon.Load().holds(p) }

// SetZones replaces the zones, also in programs that are already compiled. After an
// error nothing has changed. Calls must not overlap with each other.
func (c *Compiler) SetZones(zones map[string][][2]float64) error {
	next := &zoneTable{byName: map[string]*namedZone{}, names: sorting.Keys(zones)}
	polygons := map[string]*zone{}
	for _, name := range next.names {
		z, err := newZone(zones[name])
		if err != nil {
			return fmt.Errorf("condition: zone %q: %w", name, err)
		}
		polygons[name] = &z
		next.byName[name] = &namedZone{err: fmt.Errorf("zone %s was removed from the broker's configuration", quoted(name))}
	}
	if old := c.zones.Load(); old != nil {
		maps.Copy(next.byName, old.byName)
	}
	for name, z := range next.byName {
		polygon, defined := polygons[name]
		if defined {
			z.polygon.Store(polygon)
		}
		z.removed.Store(!defined)
	}
	c.zones.Store(next)
	return nil
}

// ZoneError returns an error while the program names a removed zone. Evaluation fails
// with that error, so that neither inside() nor its negation matches.
func (p *Program) ZoneError() error {
	for _, z := range p.zones {
		if z.removed.Load() {
			return z.err
		}
	}
	return nil
}
