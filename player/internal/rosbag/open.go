package rosbag

import (
	"bytes"
	"os"

	"callboard/player/regular"
)

// Detect reports whether a file that begins with head is a bag.
func Detect(head []byte) bool { return bytes.HasPrefix(head, []byte("#ROSBAG V")) }

func (r *Reader) load() error {
	p, err := loadROS1(r.path, r.topics)
	r.parts, r.format = []part{p}, "ROS 1 bag"
	return err
}

// openFile opens a regular file and returns its size.
func openFile(name string) (*os.File, int64, error) {
	f, err := regular.Open(name)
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
