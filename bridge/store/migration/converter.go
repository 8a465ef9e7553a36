// Package migration converts the records of formats 4 to 9, and the claims of their pools. It alone
// knows their forms. It is pure. See DESIGN.md.
package migration

import (
	"cmp"
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// Told is the record in which those formats stored rosters and values. It is encoded like any record.
type Told struct {
	Client string // set only by releases that kept a roster for each client, which nothing reads
	api.RosterRecord
}

// These brokers do not exist. Their rosters held values: a key as the robot, and a number as the version.
const (
	sentSource    api.BrokerID = "\x01sent"
	forkSource    api.BrokerID = "\x01fork"
	stopsSource   api.BrokerID = "\x01stops"
	publishSource api.BrokerID = "\x01publish"
)

// group names the old keys that are converted together, because they are about one thing.
type group struct {
	space api.Space
	id    string
}

// fact is an old key, with its number.
type fact struct {
	key    string
	number uint64
}

// Converter converts one history of records, in order from its start. The zero value is ready.
type Converter struct {
	groups       map[group]map[string]uint64 // the numbers of the keys that are set
	claimAddress string                      // of the Player server, if the history is a claim
}

// Convert returns a batch in the current format. It keeps all records other than Told.
func (c *Converter) Convert(batch []api.Record) []api.Record {
	if !slices.ContainsFunc(batch, isTold) {
		return batch
	}
	var converted []api.Record
	var touched []group
	before := map[group]api.Values{}
	for _, r := range batch {
		told, isOld := r.(*Told)
		if !isOld {
			converted = append(converted, r)
			continue
		}
		if told.Client != "" {
			continue
		}
		g, number, isSet := interpret(told)
		if g.space == "" {
			converted = append(converted, &told.RosterRecord)
			continue
		}
		if _, isTouched := before[g]; !isTouched {
			before[g] = c.values(g)
			touched = append(touched, g)
		}
		c.set(g, fact{told.Robot, number}, isSet)
	}
	for _, g := range touched {
		converted = append(converted, before[g].ChangesTo(c.values(g)).Records(g.space)...)
	}
	return converted
}

func isTold(r api.Record) bool {
	_, is := r.(*Told)
	return is
}

// interpret says what a record does to its key. The group has no space if the record is of a real roster.
func interpret(r *Told) (g group, number uint64, isSet bool) {
	switch r.Source {
	case sentSource:
		return group{api.SpaceSent, r.Robot}, r.Version, r.IsListed
	case forkSource:
		return group{api.SpaceForks, r.Robot}, r.Version, r.Version != 0
	case stopsSource:
		if r.IsListed {
			number = owed
		}
		return stopGroup(r.Robot), number, true
	case publishSource:
		return groupOf(r.Robot), r.Version, r.Version != 0
	}
	return group{}, 0, false
}

func (c *Converter) set(g group, f fact, isSet bool) {
	if c.groups == nil {
		c.groups = map[group]map[string]uint64{}
	}
	if c.groups[g] == nil {
		c.groups[g] = map[string]uint64{}
	}
	c.groups[g][f.key] = f.number
	if !isSet {
		delete(c.groups[g], f.key)
	}
	if len(c.groups[g]) == 0 {
		delete(c.groups, g)
	}
}

// values returns what a group's keys amount to.
func (c *Converter) values(g group) api.Values {
	var facts []fact
	for _, key := range sorting.Keys(c.groups[g]) {
		facts = append(facts, fact{key, c.groups[g][key]})
	}
	if facts == nil {
		return nil
	}
	sorting.SortStableFunc(facts, func(a, b fact) int { return cmp.Compare(a.number, b.number) })
	switch g.space {
	case api.SpaceStops:
		return stopValues(g.id, facts, c.claimAddress)
	case api.SpaceHolds:
		return holdValues(facts)
	}
	return api.Values{g.id: valueOf(g, facts)}
}

// Claim returns the values of a pool's claim to the Player server at an address, from its list of keys.
func Claim(keys []string, address string) api.Spaces {
	var batch []api.Record
	for _, key := range keys {
		source := stopsSource
		if strings.HasPrefix(key, "#") {
			source = publishSource
		}
		batch = append(batch, &Told{RosterRecord: api.RosterRecord{Source: source, Robot: key, Version: 1, IsListed: true}})
	}
	converter := Converter{claimAddress: address}
	spaces := api.Spaces{}
	for _, r := range converter.Convert(batch) {
		spaces.Put(r.(*api.PutRecord))
	}
	return spaces
}
