package rosbag

import (
	"bytes"
	"fmt"
	"os"

	"callboard/internal/bagfile"
	"callboard/internal/filekind"
	"callboard/internal/mcap"
	"callboard/internal/safefile"
)

const headSize = 100 // the header of an SQLite database

func isZstd(head []byte) bool { return filekind.CompressionOf(head) == filekind.Zstd }

func begins(b []byte, magic string) bool { return bytes.HasPrefix(b, []byte(magic)) }

// source is a file of a bag.
type source struct {
	name string // in problems
	path string // the file itself, or a temporary copy
}

func (r *Reader) load() error {
	if info, err := os.Stat(r.path); err == nil && info.IsDir() {
		return r.loadFolder()
	}
	return r.loadFile(source{r.path, r.path})
}

// loadFile adds a file to the bag, in the format that its content shows.
func (r *Reader) loadFile(s source) error {
	f, size, err := openFile(s.path)
	if err != nil {
		return err
	}
	defer f.Close()
	head := make([]byte, min(size, headSize))
	if _, err := f.ReadAt(head, 0); err != nil {
		return err
	}
	var p part
	switch {
	case begins(head, bagfile.ROS1Prefix):
		r.format = "ROS 1 bag"
		p, err = loadROS1(s, r.topics)
	case begins(head, mcap.Magic):
		r.format = "ROS bag (MCAP)"
		p, err = loadMCAP(s, r.topics)
	case begins(head, bagfile.SQLiteMagic):
		r.format = "ROS 2 bag (SQLite)"
		p, err = loadSQLite(s, head, size, r.topics, &r.scratch)
	case isZstd(head) && s.path == s.name:
		return r.loadZstd(s.name, f, size)
	default:
		return notBag(s.name, head)
	}
	if err == nil {
		r.parts = append(r.parts, p)
	}
	return err
}

func notBag(name string, head []byte) error {
	if len(head) == 0 {
		return inFile(name, "the file is empty")
	}
	if cause := filekind.Explain(head); cause != "" {
		return inFile(name, "the file "+cause)
	}
	return atByte(name, 0, fmt.Sprintf("the content begins with %.16q, expected a ROS 1 bag, an MCAP file or an SQLite database", head))
}

// unreadable stands for a missing or damaged part of a bag.
type unreadable struct{ err error }

func (u unreadable) read(selection) (cursor, error) { return nil, u.err }

// openFile opens a regular file and returns its size.
func openFile(name string) (*os.File, int64, error) {
	f, err := safefile.Open(name)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}
