package robots

import (
	"encoding/json"
	"strings"

	"callboard/bridge/internal/members"
	"callboard/bridge/internal/memo"
)

// recordParts returns the parts of a robot's record, in the order in which they are restored.
func recordParts() []recordPart {
	return []recordPart{
		{name: "rules", save: (*robot).saveRules, restore: (*robot).restoreRules},
		{name: "arguments", save: (*robot).saveArguments, restore: (*robot).restoreArguments},
		armsPart(),
		placesPart(),
		posePart(),
		publishedPart(),
		{name: "spells", save: saveSpells, restore: restoreSpells},
		{name: "errors", save: saveErrors, restore: restoreErrors, isOfDevices: true},
		{name: "streams", save: saveStreams, restore: restoreStreams},
		{name: "delays", save: saveDelays, restore: restoreDelays, isOfDevices: true},
	}
}

// recordPart is one kind of fact in a record. Its functions are called with the testing lock.
type recordPart struct {
	name string // as stored
	// save returns a value for JSON, or nil if there is nothing to remember. It must include what
	// restore has taken and no reading has confirmed or ended yet.
	save func(*robot) any
	// restore takes that JSON, before the robot's first connection or at a standby's takeover.
	restore func(*robot, []byte) error
	// isOfDevices says that the part ends when the robot gets another address or other devices.
	isOfDevices bool
}

// identity returns what identifies the robot in its record.
func (r *robot) identity() memo.Heir {
	server := r.session.server
	heir := memo.Heir{Local: members.Local{Robot: r.name, World: server.configuredWorld(), Address: server.Address}}
	if server.ROS != nil {
		heir.Address, _, heir.IsFound = strings.Cut(server.Address, "#")
	} else {
		heir.Devices = strings.Join(r.patterns, " ")
	}
	return heir
}

// noteRecordChange has the robot's record stored at once. It never blocks. Under limits, other
// changes are found within reviewRecordsEach.
func (r *robot) noteRecordChange() {
	if !r.isRecordDue.Swap(true) {
		r.session.owner.records.wake()
	}
}

// isNeededByLimit reports whether a limit or latch of any broker depends on the robot.
func (r *robot) isNeededByLimit() bool {
	return r.hasServedLimit.Load() || r.session.owner.rulebook.Load().dependsOn(r.name)
}

// saveRecord requires the testing lock.
func (r *robot) saveRecord() memo.Record {
	record := memo.Record{Of: r.identity().Local, Parts: map[string]string{}}
	switch source := r.session.server.ROSSource; {
	case source == nil:
		record.Forgotten = r.forgotten
		record.Sensors = r.views()[0].Sensors()
	case r.isNeededByLimit():
		record.ROS = source.LastingIdentity(r.name)
	}
	for _, part := range recordParts() {
		value := part.save(r)
		if value == nil {
			continue
		}
		encoded, err := json.Marshal(value)
		if err != nil {
			r.session.owner.ruleLog.Warn("cannot encode a robot's record", "robot", r.name, "part", part.name, "error", err)
			continue
		}
		record.Parts[part.name] = string(encoded)
	}
	return record
}

// restoreRecord requires the testing lock.
func (r *robot) restoreRecord(record memo.Record) {
	id := r.identity().Local
	hasSameDevices := record.Of.Address == id.Address && record.Of.Devices == id.Devices
	if record.Forgotten && record.Of == id && !r.isUp() {
		r.dismiss()
	}
	if hasSameDevices && len(record.Sensors) > 0 {
		for _, v := range r.views() {
			v.ExpectSensors(record.Sensors)
		}
	}
	if r.session.server.ROSSource != nil && r.isUp() { // a standby's session began before its takeover
		r.expectROSSensors()
	}
	for _, part := range recordParts() {
		encoded, found := record.Parts[part.name]
		if !found || part.isOfDevices && !hasSameDevices {
			continue
		}
		if err := part.restore(r, []byte(encoded)); err != nil {
			r.session.owner.log.Error("cannot restore a robot's record", "robot", r.name, "part", part.name, "error", err)
		}
	}
}
