package listing

import (
	"slices"
	"sync"

	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// omissions remembers whose parts the latest list of each kind lacked, for the list of brokers.
type omissions struct {
	mu     sync.Mutex
	byList map[string][]api.BrokerID
}

// record takes the brokers that did not answer for a list.
func (o *omissions) record(what string, silent []api.BrokerID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byList == nil {
		o.byList = map[string][]api.BrokerID{}
	}
	o.byList[what] = silent
}

// listsWithout returns the sorted names of the lists that lack a broker's part.
func (o *omissions) listsWithout(id api.BrokerID) (lists []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for what, silent := range o.byList {
		if slices.Contains(silent, id) {
			lists = append(lists, what)
		}
	}
	sorting.Sort(lists)
	return lists
}
