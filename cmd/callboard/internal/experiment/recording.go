package experiment

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"callboard/player"
	"callboard/player/run"
)

// recording is the MCAP file of a trial. It has a temporary name until it is kept.
type recording struct {
	path   string
	file   *os.File
	writer *run.MCAPWriter
	err    error // the first
}

func newRecording(c *Config, files *run.World, seed uint64) (*recording, error) {
	r := &recording{path: filepath.Join(c.RecordFailures, fmt.Sprintf("%s-seed-%d.mcap", c.Scenario.Name, seed))}
	if r.file, r.err = os.Create(fmt.Sprintf("%s.%d.part", r.path, os.Getpid())); r.err != nil {
		return nil, r.err
	}
	if r.writer, r.err = run.NewMCAPWriter(run.MCAPConfig{W: r.file, World: files, Plain: true}); r.err != nil {
		return nil, r.close(false)
	}
	return r, nil
}

// write adds a record about the robot of a device.
func (r *recording) write(d *player.Device, record run.Record) {
	if r.err == nil {
		record.Robot, record.World = d.Robot, d.World
		r.err = r.writer.Write(&record)
	}
}

// end closes the recording of a result. A file that is kept describes the failure, if there is one.
// A run that passes without the recording that was asked for is an error.
func (r *recording) end(result *Result, keep bool) {
	if keep && result.Outcome != Pass && r.err == nil {
		r.err = r.writer.DescribeFailure(&run.Failure{
			Seed: result.Seed, Rule: result.broken.Name, When: result.broken.When,
			Robot: result.Robot, Time: *result.Time, Message: result.Message,
		})
	}
	switch err := r.close(keep); {
	case !keep:
	case err == nil:
		result.Recording = r.path
	case result.Outcome == Pass:
		result.Outcome, result.Time, result.Message = Error, new(float64), fmt.Sprintf("passed, but not recorded: %v", err)
	default:
		result.Message += fmt.Sprintf("; not recorded: %v", err)
	}
}

func (r *recording) close(keep bool) error {
	if r.writer != nil {
		r.err = cmp.Or(r.err, r.writer.Close())
	}
	if r.err = cmp.Or(r.err, r.file.Close()); r.err == nil && keep {
		r.err = os.Rename(r.file.Name(), r.path)
	}
	if r.err != nil || !keep {
		return cmp.Or(r.err, os.Remove(r.file.Name()))
	}
	return nil
}
