package check

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/player"
)

// NoMessages explains why a recording has no messages.
func NoMessages(f *recording.File, s *recording.Survey) error {
	switch {
	case !f.Recognized() && s.FirstProblem != nil && strings.Contains(filepath.Base(f.Name()), ".log"):
		return fmt.Errorf("%s: %s\nas a Player log: %v", f.Name(), unknownFormat, s.FirstProblem)
	case !f.Recognized() && f.Size() > 0:
		return fmt.Errorf("%s: %s", f.Name(), unknownFormat)
	case s.FirstProblem != nil:
		return fmt.Errorf("%s contains no readable messages: %v", f.Name(), s.FirstProblem)
	case f.Format() == recording.Bag:
		return fmt.Errorf("%s contains no readings; %s, a pose_topic, or topic() in the condition (callboard check lists its topics)", f.Name(), bagTypes)
	case f.Format() == recording.MCAP:
		return fmt.Errorf("%s contains no device messages; %s", f.Name(), keepPlayerTopics)
	}
	return fmt.Errorf("%s contains no messages", f.Name())
}

const keepPlayerTopics = "query, replay and view need messages on the topics that end in /player"

// MissingGeometry explains that a recording's scans cannot be interpreted.
func MissingGeometry(f *recording.File, s *recording.Survey) string {
	var names []string
	for _, d := range s.Undescribed {
		names = append(names, fmt.Sprintf("%s %s", d.Robot, d.Addr))
	}
	keep := "its ## lines and its lines of type 004"
	if f.Format() == recording.MCAP {
		keep = "all messages on /callboard/events"
	}
	return fmt.Sprintf("the scans of %s are unusable because the geometry or configuration is missing; when you cut this recording, keep %s", phrase.List(names), keep)
}

// GeometryProblem reports scans without geometry, or returns nil. It is an error
// for an MCAP file that has nothing else. For a log it is always a warning,
// because Player writes and replays such logs.
func GeometryProblem(f *recording.File, s *recording.Survey) *problem.Problem {
	if len(s.Undescribed) == 0 {
		return nil
	}
	return &problem.Problem{Place: problem.Place{File: f.Name()}, Message: MissingGeometry(f, s), Warning: len(s.Usable) > 0 || f.Format() == recording.Log}
}

func needsGeometry(i player.Interface) bool {
	return i == player.InterfaceSonar || i == player.InterfaceRanger
}

// geometry reports the scans of a recording that cannot be interpreted.
func (k *Checker) geometry(f *recording.File) {
	s, err := f.Survey(context.Background(), nil)
	if err != nil {
		k.fault(f.Name(), err)
	} else if p := GeometryProblem(f, s); p != nil {
		k.report(*p)
	}
}

// ObjectsOnly explains why the readings on a topic cannot be replayed.
func ObjectsOnly(topic string) string {
	return fmt.Sprintf("the readings on %s are stored only as broker notifications: they can be inspected, but not replayed or queried", topic)
}
