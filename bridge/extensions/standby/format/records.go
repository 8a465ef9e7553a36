package format

import (
	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
)

// These are the wire forms of the messages that carry records. Records keep the store's
// encoding and version: a standby must not skip part of the data that it acknowledges.
type (
	batches struct {
		Term    standby.Term     `wire:"1"`
		Before  standby.Position `wire:"2"`
		Batches []batch          `wire:"3"`
	}
	join  batches
	batch struct {
		ID      standby.Term `wire:"1"`
		Records []byte       `wire:"2"`
		Beside  []byte       `wire:"3"`
	}
	snapshot struct {
		Term    standby.Term     `wire:"1"`
		Last    standby.Position `wire:"2"`
		Terms   []standby.Term   `wire:"3"`
		Records []byte           `wire:"4"`
	}
)

// pack returns the wire form of a message.
func pack(message standby.Message) (any, error) {
	switch x := message.(type) {
	case *standby.Batches:
		all, err := packBatches(x.Batches)
		return &batches{x.Term, x.Before, all}, err
	case *standby.Join:
		all, err := packBatches(x.Batches)
		return &join{x.Term, x.Before, all}, err
	case *standby.Snapshot:
		records, err := packRecords(x.Records)
		return &snapshot{x.Term, x.Last, x.Terms, records}, err
	}
	return message, nil
}

// unpack reverses pack.
func unpack(packed any) (standby.Message, error) {
	switch x := packed.(type) {
	case *batches:
		all, err := unpackBatches(x.Batches)
		return &standby.Batches{Term: x.Term, Before: x.Before, Batches: all}, err
	case *join:
		all, err := unpackBatches(x.Batches)
		return &standby.Join{Term: x.Term, Before: x.Before, Batches: all}, err
	case *snapshot:
		records, err := store.DecodeRecords(x.Records)
		return &standby.Snapshot{Term: x.Term, Last: x.Last, Terms: x.Terms, Records: records}, err
	}
	return packed.(standby.Message), nil
}

func packBatches(all []standby.Batch) ([]batch, error) {
	packed := make([]batch, len(all))
	for i, b := range all {
		records, err := packRecords(b.Records)
		if err != nil {
			return nil, err
		}
		packed[i] = batch{b.ID, records, b.Beside}
	}
	return packed, nil
}

func unpackBatches(packed []batch) (all []standby.Batch, err error) {
	for _, b := range packed {
		records, err := store.DecodeRecords(b.Records)
		if err != nil {
			return nil, err
		}
		all = append(all, standby.Batch{ID: b.ID, Records: records, Beside: b.Beside, Bytes: len(b.Records) + len(b.Beside)})
	}
	return all, nil
}

func packRecords(all []api.Record) (b []byte, err error) {
	for _, r := range all {
		if b, err = store.AppendRecord(b, r); err != nil {
			return nil, err
		}
	}
	return b, nil
}
