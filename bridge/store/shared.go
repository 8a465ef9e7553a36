package store

import "callboard/bridge/overlay/api"

// SharedVersion is the version of records for a process that may be of release 0.8.
const SharedVersion = 8

// AppendRecordAs is AppendRecord for a reader of versions up to newest.
func AppendRecordAs(b []byte, r api.Record, newest int) ([]byte, error) {
	if newest <= SharedVersion {
		var unpacker api.Unpacker
		r = unpacker.Record(r)
	}
	return AppendRecord(b, r)
}
