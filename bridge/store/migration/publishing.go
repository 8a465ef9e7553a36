package migration

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"callboard/bridge/overlay/api"
)

// A publisher was the key "ROBOT\tDEVICE\tSESSION". An event had its prefix and JSON in the place
// of the session. A receipt was its stream and ids in hexadecimal, and its number was its time.

// ofPublishedRobot is the number of a publisher whose robot has no Player server.
const ofPublishedRobot = 2

type publishedKey struct {
	Robot   string
	Members []json.RawMessage
}

type eventKey struct {
	ArrivedAt int64 `json:"arrived_at"`
}

func publishingGroup(key string) (group, bool) {
	if numbers := parseReceipt(key); numbers != nil {
		return group{api.SpaceReceipts, fmt.Sprintf("%x %x", numbers[0], numbers[1])}, true
	}
	if p, ok := parse[publishedKey](key, publishedPrefix); ok {
		return group{api.SpacePublished, p.Robot}, true
	}
	if m, ok := parse[struct{ Session, Device string }](key, missPrefix); ok {
		return group{api.SpaceMisses, api.JoinKey(m.Session, m.Device)}, true
	}
	if h, ok := parse[struct{ Robot string }](key, handoverPrefix); ok { // a robot may have several
		digest := sha256.Sum256([]byte(key))
		return group{api.SpaceHandovers, fmt.Sprintf("%s\t%x", h.Robot, digest[:8])}, true
	}
	names := strings.SplitN(key, "\t", 3)
	if len(names) < 3 {
		return group{}, false
	}
	if _, ok := parse[eventKey](names[2], eventPrefix); ok {
		return group{api.SpaceEvents, api.JoinKey(names[0], names[1])}, true
	}
	return group{api.SpacePublishers, key}, true
}

// parseReceipt returns a receipt's stream and then its ids, or nil for any other key.
func parseReceipt(key string) (numbers []uint64) {
	for word := range strings.SplitSeq(key, " ") {
		n, err := strconv.ParseUint(word, 16, 64)
		if err != nil {
			return nil
		}
		numbers = append(numbers, n)
	}
	if len(numbers) < 2 {
		return nil
	}
	return numbers
}

func receiptValue(f fact) string {
	numbers := parseReceipt(f.key)
	return api.EncodeValue(object{"stream": encode(numbers[0]), "ids": encode(numbers[1:]), "at": encode(f.number)})
}

func missValue(f fact) string {
	miss, _ := parse[object](f.key, missPrefix)
	miss["at"] = encode(f.number)
	return api.EncodeValue(miss)
}

func publisherValue(f fact) string {
	names := strings.SplitN(f.key, "\t", 3)
	publisher := object{"robot": encode(names[0]), "device": encode(names[1]), "session": encode(names[2])}
	if f.number == ofPublishedRobot {
		publisher["published"] = encode(true)
	}
	return api.EncodeValue(publisher)
}

// publishedValue keeps the members of all keys. A robot has two if a crash has interrupted their replacement.
func publishedValue(facts []fact) string {
	var members []json.RawMessage
	isListed := map[string]bool{}
	for _, f := range facts {
		p, _ := parse[publishedKey](f.key, publishedPrefix)
		for _, member := range p.Members {
			if !isListed[string(member)] {
				isListed[string(member)] = true
				members = append(members, member)
			}
		}
	}
	robot, _ := parse[object](facts[len(facts)-1].key, publishedPrefix)
	if members != nil {
		robot["members"] = encode(members)
	}
	return api.EncodeValue(robot)
}

// eventValue keeps a device's latest event.
func eventValue(facts []fact) (value string) {
	var latest eventKey
	for _, f := range facts {
		names := strings.SplitN(f.key, "\t", 3)
		if e, _ := parse[eventKey](names[2], eventPrefix); value == "" || e.ArrivedAt >= latest.ArrivedAt {
			latest = e
			event := strings.TrimPrefix(names[2], eventPrefix)
			value = api.EncodeValue(object{"robot": encode(names[0]), "event": json.RawMessage(event)})
		}
	}
	return value
}
