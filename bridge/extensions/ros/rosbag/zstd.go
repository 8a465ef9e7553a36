package rosbag

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/klauspost/compress/zstd"

	"callboard/internal/bagfile"
	"callboard/internal/mcap"
)

// maxRatio limits how much a compressed file may expand, beyond maxData.
const maxRatio = 1000

func newZstd(in io.Reader) (*zstd.Decoder, error) {
	return zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxData))
}

// loadZstd decompresses a file to disk, because the containers need random access.
func (r *Reader) loadZstd(name string, f io.Reader, size int64) error {
	z, err := newZstd(f)
	if err != nil {
		return err
	}
	defer z.Close()
	explain := func(err error) error {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return truncated(name, size, "within its zstd stream")
		}
		return inFile(name, "decompressing the file: "+err.Error())
	}
	in := bufio.NewReader(z)
	if head, err := in.Peek(headSize); err != nil && err != io.EOF {
		return explain(err)
	} else if !bagfile.Detect(head) && !begins(head, mcap.Magic) {
		return notBag(name, head)
	}
	path, err := r.scratch.path()
	if err != nil {
		return explain(err)
	}
	limit := max(maxData, size*maxRatio)
	n, damage := save(path, in, limit+1)
	if _, ok := errors.AsType[*fs.PathError](damage); ok {
		return explain(damage)
	} else if n > limit {
		return inFile(name, fmt.Sprintf("the file expands to more than %d bytes; decompress it with zstd -d first", limit))
	}
	r.scratch.writers = append(r.scratch.writers, func() error { return expandFile(path, name, n) })
	if err := r.loadFile(source{name, path}); err != nil {
		return err
	}
	if damage != nil {
		r.parts = append(r.parts, unreadable{explain(damage)})
	}
	return nil
}

// expandFile repeats a decompression that yielded size bytes.
func expandFile(to, from string, size int64) error {
	f, _, err := openFile(from)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := newZstd(f)
	if err != nil {
		return err
	}
	defer z.Close()
	if n, err := save(to, z, size); n < size {
		return err
	}
	return nil
}

// expand decompresses a message if necessary. CDR data starts with a zero byte,
// so this works without the compression mode from metadata.yaml.
func (r *Reader) expand(m Message) (_ Message, err error) {
	if !isZstd(m.Data) || m.Topic.Encoding != "cdr" {
		return m, nil
	}
	if r.zstd == nil {
		decoder, err := newZstd(nil)
		if err != nil {
			return Message{}, err
		}
		r.zstd = decoder
	}
	if r.expanded, err = r.zstd.DecodeAll(m.Data, r.expanded[:0]); err != nil {
		return Message{}, r.Problem(fmt.Sprintf("decompressing a message of %q: %v", m.Topic.Name, err))
	}
	m.Data = r.expanded
	return m, nil
}
