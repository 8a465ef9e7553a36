package rosbridge

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/messages"
)

func TestMailboxDropsTheOldest(t *testing.T) {
	for size, kept := range map[int]int{1: maxMail, maxEncoded: maxHeld / maxEncoded} {
		var m mailbox
		var last *post
		for i := range 2000 {
			last = &post{bytes: size}
			if first := m.put(letter{post: last}); first != (i == 0) {
				t.Fatalf("letter %d: first is %v", i, first)
			}
		}
		if len(m.letters) != kept || m.dropped != 2000-kept || m.letters[kept-1].post != last {
			t.Errorf("size %d: %d kept and %d dropped, want the newest %d", size, len(m.letters), m.dropped, kept)
		}
	}
}

func TestRelayBounds(t *testing.T) {
	r, kind := &New(nil, 1).relay, messages.Lookup("nav_msgs/Path")
	all := make([]advertisement, maxClientTopics)
	for i := range all {
		all[i].latch = true
		if err := r.advertise(fmt.Sprint(i), kind); err != nil {
			t.Fatal(err)
		}
		if _, err := r.publish(fmt.Sprint(i), &all[i], &post{bytes: maxEncoded}); (err == nil) != (i < maxLatched/maxEncoded) {
			t.Fatalf("latching message %d: %v", i, err)
		}
	}
	if r.advertise("more", kind) == nil {
		t.Error("a topic beyond the limit was accepted")
	}
	for i := range all {
		r.unadvertise(fmt.Sprint(i), &all[i])
	}
	if len(r.topics) != 0 || r.latched != 0 {
		t.Errorf("%d topics and %d bytes remain", len(r.topics), r.latched)
	}
	m, err := kind.FromJSON([]byte(`{"poses":[{}`+strings.Repeat(",{}", 5000)+`]}`), messages.Stamp{})
	if _, large := newPost(kind, m); err != nil || large == nil {
		t.Errorf("a message that expands beyond the limit: %v, %v", err, large)
	}
}
