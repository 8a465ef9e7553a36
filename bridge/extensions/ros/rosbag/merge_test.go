package rosbag

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/internal/bagfile"
	"callboard/internal/mcap"
)

func inTopicOrder(all messages) messages {
	return slices.Concat(only("/scan", all), only("/rear", all))
}

// withoutIndex returns a bag that has lost its index, but no message.
func withoutIndex(data []byte) []byte {
	if begins(data, bagfile.SQLiteMagic) { // it claims another page
		data = bytes.Clone(data)
		be.PutUint32(data[28:], be.Uint32(data[28:])+1)
		return data
	}
	return data[:len(data)-1]
}

func TestUnindexedBagInTopicOrder(t *testing.T) {
	all := sample(14, 700)
	for name, data := range containers(t, inTopicOrder(all)) {
		t.Run(name, func(t *testing.T) {
			path := write(t.TempDir(), name, withoutIndex(data))
			r := must(openBag(path))
			defer r.Close()
			for i, want := range all {
				if m, err := r.Next(); err != nil || m.Time != want.Time {
					t.Fatalf("message %d has the time %d and the error %v, want %d", i, m.Time, err, want.Time)
				}
			}
			expect(t, path, all, "") // its end is reported once
		})
	}
}

// Times that run backwards within a topic are a reset of the recorder's clock, which merging would scramble.
func TestUnindexedBagWithClockReset(t *testing.T) {
	all := slices.Concat(only("/scan", sample(16, 700)), sample(16, 700))
	for name, data := range containers(t, all) {
		expect(t, write(t.TempDir(), name, withoutIndex(data)), all, "")
	}
}

func TestIndexedBagWithRestart(t *testing.T) {
	var all messages
	for step := range 200 {
		for _, topic := range []string{"/rear", "/scan"} {
			all = append(all, bagtest.Message{Topic: topic, Type: "sensor_msgs/LaserScan", Time: int64(1+step%100) * 1e8, Data: []byte{byte(step)}})
		}
	}
	for name, data := range containers(t, all) {
		t.Run(name, func(t *testing.T) { expect(t, write(t.TempDir(), "bag", data), all) })
	}
}

func twoTransformTypes() messages {
	all := sample(6, 30)
	for i := range all {
		all[i].Topic = "/tf"
		all[i].Type = "tf2_msgs/TFMessage"
	}
	all[0].Type = "tf/tfMessage"
	return all
}

func TestTwoTransformTypesAreOneTopic(t *testing.T) {
	stored := twoTransformTypes()
	want := slices.Clone(stored)
	want[0].Type = "tf2_msgs/TFMessage"
	expect(t, write(t.TempDir(), "ros1", bagtest.ROS1(stored...)), want)
	expect(t, write(t.TempDir(), "mcap", bagtest.MCAP("ros1", stored...)), want)
	expect(t, write(t.TempDir(), "old", bagtest.ROS1(stored[0])), stored[:1])
}

// blankMap returns a message that zstd shrinks to far less than a thousandth.
func blankMap(topic string, time int64, size int) bagtest.Message {
	return bagtest.Message{Topic: topic, Type: "nav_msgs/OccupancyGrid", Time: time, Data: make([]byte, size)}
}

func TestLargeCompressedMaps(t *testing.T) {
	all := sample(6, 30)
	all[2] = blankMap("/map", all[2].Time, 25e6)
	all[5] = blankMap("/map", all[5].Time, 25e6)
	for _, stored := range []messages{all, slices.Concat(inTopicOrder(all), only("/map", all))} {
		data := bagtest.CompressedMCAP("cdr", mcap.Zstd, 1<<10, stored...)
		expect(t, write(t.TempDir(), "bag", data), all)
		expect(t, write(t.TempDir(), "bag", withoutIndex(data)), all, "")
	}
}

// Each lane holds a chunk, so a small file must not get the full allowance for each of them.
func TestLanesShareChunkAllowance(t *testing.T) {
	all := messages{blankMap("/map", 100e9, 17<<20)}
	for i := range maxLanes {
		all = append(all, blankMap(fmt.Sprint("/map", i), int64(i), 1))
	}
	r := must(openBag(write(t.TempDir(), "bag", bagtest.CompressedMCAP("cdr", mcap.Zstd, 1<<10, all...))))
	defer r.Close()
	got, problems := drain(t, r)
	if len(got) != maxLanes || len(problems) != 1 || !strings.Contains(problems[0].Error(), "expected at most 16777216") {
		t.Errorf("got %d messages and %v, want the large chunk refused", len(got), problems)
	}
}

func TestUnindexedBagCountsUnreadableMessages(t *testing.T) {
	all := sample(14, 700)
	data := bagtest.MCAP("cdr", inTopicOrder(all)...)
	data[bytes.Index(data, all[4].Data)]++
	// The statistics now state more messages than the index has. They precede the footer's CRC.
	const statistics, footerCRC = "\x0b\x42\x00\x00\x00\x00\x00\x00\x00", 4 + len(mcap.Magic)
	data[bytes.LastIndex(data, []byte(statistics))+len(statistics)]++
	clear(data[len(data)-footerCRC:][:4])
	r := must(openBag(write(t.TempDir(), "bag", data)))
	defer r.Close()
	if r.parts[0].(*mcapBag).summary != nil {
		t.Fatal("the bag is read by its index")
	}
	got, _ := drain(t, r)
	if scans := r.Topics()[1]; scans.Count != 7 || len(only("/scan", got)) != 6 {
		t.Errorf("read %d of %d scans, want 6 of 7", len(only("/scan", got)), scans.Count)
	}
}
