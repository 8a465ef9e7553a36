package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"time"

	"go.etcd.io/bbolt"

	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// Format 2 is that of release 590578f. Its values have no checksums, each notification
// is a separate item, hits are not delta-encoded, and batch headers are shorter.
const (
	format2             = 2
	format2Header       = 16 // body length (4 bytes), CRC-32C of the rest (4), batch number (8)
	format2Notification = 1
	format2Gap          = 2
)

var errNotFormat2 = errors.New("the marker is of format 2 but spool.db is not; restore all files from the same backup")

// format2Store is the content of a directory in format 2.
type format2Store struct {
	Snapshot
	identified bool   // the database states that it has format 2
	lost       string // why the latest records may be missing; "": none are
}

func (old *format2Store) lose(why string) { old.lost = cmp.Or(old.lost, why) }

// readDatabase reads the database of s without modifying it.
func (old *format2Store) readDatabase(s *Store) error {
	found, half, err := checkPages(s.path("spool.db"))
	switch {
	case err != nil:
		return err
	case !found:
		return &damagedError{errors.New("spool.db is missing")}
	case half:
		old.lose("a meta page of spool.db is damaged")
	}
	db, err := bbolt.Open(s.path("spool.db"), 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		meta := tx.Bucket(bucketMeta)
		if meta == nil || readNumber(meta.Get(keyVersion)) != format2 {
			return errNotFormat2
		}
		old.identified = true
		if err := s.checkBroker(meta.Get(keyBroker)); err != nil {
			return err
		}
		old.At.Number = readNumber(meta.Get(keyApplied))
		if stamp := readNumber(meta.Get(keyStamp)); stamp != 0 {
			old.Records = append(old.Records, &api.StampRecord{Stamp: api.Stamp(stamp)})
		}
		return cmp.Or(
			old.readRecords(tx, bucketSessions, kindSession),
			old.readRecords(tx, bucketSubs, kindSubscription),
			old.readRecords(tx, bucketEntries, kindEntry),
			old.readRecords(tx, bucketMembers, kindEntrySubscription),
			old.readItems(tx),
		)
	})
}

// eachFormat2 calls read for each value of a bucket. read must consume the value.
func eachFormat2(tx *bbolt.Tx, name []byte, read func(key []byte, d *decoder)) error {
	bucket := tx.Bucket(name)
	if bucket == nil {
		return &damagedError{fmt.Errorf("it has no %s", name)}
	}
	return bucket.ForEach(func(key, value []byte) error {
		d := &decoder{b: value}
		if read(key, d); len(d.b) > 0 {
			d.fail(fmt.Errorf("%d bytes too many", len(d.b)))
		}
		if d.err != nil {
			return &damagedError{fmt.Errorf("%s %x: %w", name, key, d.err)}
		}
		return nil
	})
}

func (old *format2Store) readRecords(tx *bbolt.Tx, bucket []byte, kind byte) error {
	return eachFormat2(tx, bucket, func(_ []byte, d *decoder) {
		d.b = append([]byte{kind}, d.b...)
		r := d.record()
		if session, ok := r.(*api.SessionRecord); ok {
			session.Unsure = len(d.b) > 0 && d.byte() == kindUnsureSession
		}
		old.Records = append(old.Records, r)
	})
}

// readItems groups notifications by reading, so that a shared reading is still stored
// once. Reading IDs increase with the sequence numbers of every entry.
func (old *format2Store) readItems(tx *bbolt.Tx) error {
	given := map[uint64]*api.GivenRecord{}
	var gaps []api.Record
	reading := func(key []byte, d *decoder) { given[readNumber(key)] = &api.GivenRecord{Reading: d.reading()} }
	item := func(key []byte, d *decoder) {
		if len(key) != 16 {
			d.fail(errors.New("its key is not 16 bytes long"))
			return
		}
		handle, seq := api.Handle(readNumber(key[:8])), readNumber(key[8:])
		switch kind, n := d.byte(), d.uvarint(); {
		case kind == format2Gap && n >= seq:
			gaps = append(gaps, &api.GapRecord{Handle: handle, From: seq, To: n, New: seq, Why: api.Why(d.byte())})
		case kind == format2Notification && given[n] != nil:
			r := given[n]
			r.At = api.Instant(d.varint())
			r.Hits = append(r.Hits, api.GivenHit{Handle: handle, Seq: seq, Revision: d.uvarint(), Names: d.names()})
		default:
			d.fail(errors.New("it is neither a gap nor a notification of a stored reading"))
		}
	}
	if err := cmp.Or(eachFormat2(tx, bucketReadings, reading), eachFormat2(tx, []byte("items"), item)); err != nil {
		return err
	}
	for _, id := range sorting.Keys(given) {
		old.Records = append(old.Records, given[id])
	}
	old.Records = append(old.Records, gaps...)
	return nil
}

// readTails adds the batches that had not reached the database.
func (old *format2Store) readTails(s *Store, clean bool) error {
	var batches []batch
	for _, name := range tailNames {
		b, err := readStart(s.path(name), maxTail)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err != nil && !clean {
			old.lose(name + " is missing")
		}
		read, damage := parseFormat2Tail(b)
		if damage != nil {
			old.lose(name + ": " + damage.Error())
		}
		batches = append(batches, read...)
	}
	sorting.SortFunc(batches, func(a, b batch) int { return cmp.Compare(a.number, b.number) })
	for _, b := range batches {
		switch last := old.At.Number; {
		case b.number == last+1:
			old.At.Number, old.Records = b.number, append(old.Records, b.records...)
		case b.number > last:
			old.lose(fmt.Sprintf("batch %d follows batch %d", b.number, last))
		}
	}
	return nil
}

// parseFormat2Tail returns the batches before any damage. A partial last batch is not damage.
func parseFormat2Tail(b []byte) (batches []batch, damage error) {
	for at := 0; len(b)-at >= format2Header; {
		size := format2Header + int64(binary.BigEndian.Uint32(b[at:]))
		if size > int64(len(b)-at) {
			break
		}
		whole := b[at:][:size]
		if crc32.Checksum(whole[8:], castagnoli) != binary.BigEndian.Uint32(whole[4:]) {
			return batches, fmt.Errorf("at byte %d the checksum is wrong", at)
		}
		next, d := batch{number: binary.BigEndian.Uint64(whole[8:])}, &decoder{b: whole[format2Header:]}
		for len(d.b) > 0 {
			next.records = append(next.records, d.format2Record())
		}
		if d.err != nil {
			return batches, fmt.Errorf("at byte %d: %w", at, d.err)
		}
		batches, at = append(batches, next), at+len(whole)
	}
	return batches, nil
}

// format2Record reads the next record from a decoder that is not empty.
func (d *decoder) format2Record() api.Record {
	if d.b[0] != kindGiven {
		return d.record()
	}
	d.byte()
	r := &api.GivenRecord{Reading: d.reading(), At: api.Instant(d.varint())}
	for n := d.count(); n > 0 && d.err == nil; n-- {
		r.Hits = append(r.Hits, api.GivenHit{Handle: api.Handle(d.uvarint()), Seq: d.uvarint(), Revision: d.uvarint(), Names: d.names()})
	}
	return r
}
