package side

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"

	"callboard/bridge/drive/holds"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/internal/safefile"
	"callboard/internal/wake"
)

// robotHold is one hold of one robot.
type robotHold struct {
	Robot  string `json:"robot"`
	Detail string `json:"detail"` // the JSON of a holds.Hold
}

// adopt adds the hold to its robot, as robots.Robots.AdoptHold does.
func (h robotHold) adopt(all *robots.Robots) (isStored func() bool, err error) {
	var hold holds.Hold
	if err := json.Unmarshal([]byte(h.Detail), &hold); err != nil {
		return nil, fmt.Errorf("invalid hold: %w", err)
	}
	return all.AdoptHold(h.Robot, hold)
}

// holdSet is an immutable set of holds. Its JSON is stored, and sent between the sides.
type holdSet struct {
	Holds  []robotHold   `json:"holds,omitempty"`
	Orders []holds.Order `json:"orders,omitempty"`
}

func holdSetOf(records []robots.StoredHold) (set holdSet) {
	for _, record := range records {
		set.Holds = append(set.Holds, robotHold{record.Robot, api.EncodeValue(record.Hold)})
	}
	return set
}

func (s holdSet) isEmpty() bool { return len(s.Holds)+len(s.Orders) == 0 }

func (s holdSet) with(more holdSet) holdSet {
	rest := s.without(more)
	return holdSet{slices.Concat(rest.Holds, more.Holds), slices.Concat(rest.Orders, more.Orders)}
}

func (s holdSet) without(other holdSet) (rest holdSet) {
	for _, hold := range s.Holds {
		if !slices.Contains(other.Holds, hold) {
			rest.Holds = append(rest.Holds, hold)
		}
	}
	for _, order := range s.Orders {
		if !slices.ContainsFunc(other.Orders, func(o holds.Order) bool { return o.Stamp == order.Stamp }) {
			rest.Orders = append(rest.Orders, order)
		}
	}
	return rest
}

// unsharedHolds are the holds that this side has made and the other may lack. They have a file of
// their own, because the other side's snapshot replaces the store.
type unsharedHolds struct {
	path    string
	log     *slog.Logger
	changed chan struct{} // holds one

	mu  sync.Mutex
	set holdSet
}

func openUnsharedHolds(dir string, log *slog.Logger) (*unsharedHolds, error) {
	u := &unsharedHolds{path: filepath.Join(dir, "standby.holds"), log: log, changed: make(chan struct{}, 1)}
	text, err := os.ReadFile(u.path)
	if err == nil {
		err = json.Unmarshal(text, &u.set)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read %s: %w; check the robots' holds, then delete the file", u.path, err)
	}
	return u, nil
}

func (u *unsharedHolds) current() holdSet {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.set
}

// change returns once the result is on the disk.
func (u *unsharedHolds) change(add, remove holdSet) {
	u.mu.Lock()
	defer u.mu.Unlock()
	next := u.set.without(remove).with(add)
	if reflect.DeepEqual(next, u.set) {
		return
	}
	u.set = next
	if err := u.save(); err != nil {
		u.log.Error("could not store which holds the other side may lack; check the holds after a restart", "error", err)
	}
	wake.Signal(u.changed)
}

func (u *unsharedHolds) save() error {
	if u.set.isEmpty() {
		return os.RemoveAll(u.path)
	}
	text, err := json.Marshal(u.set)
	if err != nil {
		return err
	}
	return safefile.Replace(u.path, append(text, '\n'))
}
