package experiment

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

// Earlier is what the folder of a resumed sweep had of a trial.
type Earlier int

// The states of a trial in the folder.
const (
	Missing  Earlier = iota // no recording, or only a damaged one
	Unjudged                // it ended in an error or a timeout
	Kept                    // it passed or failed, and does not run again
)

const otherFiles = "its world, .cfg or --config files differed"

// earlierTrial is a trial in the folder of a resumed sweep.
type earlierTrial struct {
	state    Earlier
	result   *Result  // nil unless Kept
	obsolete []string // its other files, which a query must not count
}

// readFolder finds the trials that the folder of Config.RecordFailures has, by the index of their job, and takes
// those that are kept off the sweep's work. It changes no file, and refuses a folder with a recording of another experiment.
func (s *Sweep) readFolder() (map[int]earlierTrial, error) {
	files, err := listRecordings(s.config.RecordFailures)
	if err != nil {
		return nil, err
	}
	earlier := map[int]earlierTrial{}
	for j, err := range s.jobs() {
		if err != nil {
			return nil, err
		}
		stem := j.experiment.config.fileStem(j.seed)
		if len(files[stem]) == 0 {
			continue
		}
		if earlier[j.index], err = j.experiment.readEarlier(j.seed, files[stem]); err != nil {
			return nil, err
		}
		if earlier[j.index].state == Kept {
			s.work -= float64(j.experiment.steps * j.experiment.stepped.weight)
		}
		delete(files, stem)
	}
	sources := recording.Sources{}
	for _, e := range s.smallest {
		maps.Copy(sources, e.sources)
	}
	for _, stem := range sorting.Keys(files) { // of seeds and values that this sweep leaves out
		for _, path := range files[stem] {
			if err := s.checkOther(path, sources); err != nil {
				return nil, err
			}
		}
	}
	return earlier, nil
}

// listRecordings returns the paths of a folder's recordings, by their fileStem.
func listRecordings(dir string) (map[string][]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	files := map[string][]string{}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if match := recordingName.FindStringSubmatch(entry.Name()); match != nil {
			files[match[1]] = append(files[match[1]], path)
		} else if filepath.Ext(path) == ".mcap" {
			return nil, fmt.Errorf("%s does not have the name of a run; move it out of the folder", path)
		}
	}
	return files, nil
}

// readEarlier reads the files that have the name of a trial.
func (e *Experiment) readEarlier(seed uint64, paths []string) (earlier earlierTrial, err error) {
	for _, path := range paths {
		trial, err := readWholeTrial(path)
		if err != nil {
			return earlier, err
		}
		if trial == nil {
			earlier.obsolete = append(earlier.obsolete, path)
			continue
		}
		stored, err := e.config.checkSettings(path, trial)
		switch {
		case err != nil:
			return earlier, err
		case trial.Seed != seed || !hasParameters(trial, e.config.combination):
			return earlier, fmt.Errorf("%s has the name of another run; move it out of the folder", path)
		case trial.Experiment != e.checksum():
			return earlier, otherExperiment(path, otherFiles)
		case !stored.Run.Judged():
			earlier.state = max(earlier.state, Unjudged)
			earlier.obsolete = append(earlier.obsolete, path)
		case earlier.state == Kept:
			return earlier, fmt.Errorf("%s and %s are results of the same run; move one out of the folder", earlier.result.Recording, path)
		default:
			earlier.state = Kept
			earlier.result = stored.restore(&e.config, path)
		}
	}
	return earlier, nil
}

func hasParameters(trial *recording.Trial, c Combination) bool {
	return maps.EqualFunc(trial.Parameters, c.Texts(), func(stored any, value string) bool { return fmt.Sprint(stored) == value })
}

// checkOther refuses a file that the sweep would not make, unless other seeds or values would.
// sources are those of all its variants.
func (s *Sweep) checkOther(path string, sources recording.Sources) error {
	trial, err := readWholeTrial(path)
	if trial == nil {
		return err
	}
	_, hasSameTop := trial.Sources[s.config.Variants[0].settingsKey()]
	if !hasSameTop && trial.World != s.config.WorldName() {
		return otherExperiment(path, "its world was "+trial.World)
	}
	if _, err := s.config.checkSettings(path, trial); err != nil {
		return err
	}
	if !hasSameTop || !sources.AgreeWith(trial.Sources) {
		return otherExperiment(path, otherFiles)
	}
	return nil
}

// checkSettings returns the result in a recording, unless that had other flags than seeds and values.
func (c *Config) checkSettings(path string, trial *recording.Trial) (*storedResult, error) {
	if trial.Result == nil {
		return nil, fmt.Errorf("%s does not store its result, as no recording of 0.9 or earlier does; expected another folder", path)
	}
	var stored storedResult
	if err := json.Unmarshal(trial.Result, &stored); err != nil {
		return nil, fmt.Errorf("the result in %s: %w", path, err)
	}
	names := sorting.Keys(combinationAt(c.Axes(), 0).Texts())
	switch storedNames := sorting.Keys(trial.Parameters); {
	case trial.Sweep.Settings != c.settingsText():
		return nil, otherExperiment(path, "it had "+trial.Sweep.Settings+", whereas this command has "+c.settingsText())
	case !slices.Equal(storedNames, names):
		return nil, otherExperiment(path, fmt.Sprintf("its parameters were %q, not %q", storedNames, names))
	case stored.Flags != c.resultFlags():
		flags := cmp.Or(stored.Flags, "no --measure, --warm-up or --robot")
		return nil, fmt.Errorf("%s was run with %s; expected the same flags, after which callboard query can take other measures", path, flags)
	}
	return &stored, nil
}

func otherExperiment(path, difference string) error {
	return fmt.Errorf("%s is from another experiment: %s; expected the command that recorded it, or another folder", path, difference)
}

// readWholeTrial returns nil for a file that is unfinished, cut or damaged.
func readWholeTrial(path string) (*recording.Trial, error) {
	if filepath.Ext(path) == ".part" {
		return nil, nil
	}
	info, err := os.Stat(path)
	if err != nil || info.Size() == 0 { // see trialRecording.publish
		return nil, err
	}
	file, err := recording.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if file.Format() != recording.MCAP {
		return nil, fmt.Errorf("%s is not an MCAP file; move it out of the folder", path)
	}
	damage, err := file.Damage(nil)
	if err != nil || damage.First != nil {
		return nil, err
	}
	trial, err := file.Trial()
	if trial == nil && err == nil {
		return nil, otherExperiment(path, "callboard run has not recorded it")
	}
	return trial, err
}

// removeObsolete deletes the files that a trial's result replaces.
func removeObsolete(paths []string) error {
	for _, path := range paths {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("--resume: %w", err)
		}
	}
	return nil
}
