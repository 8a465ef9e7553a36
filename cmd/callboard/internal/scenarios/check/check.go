// Package check validates worlds, configurations, recordings and conditions. It passes
// each finding to a function and prints nothing.
package check

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/problem"
	"callboard/subscribe/condition"
)

// Finding is either a problem or a note about a file's contents.
type Finding struct {
	Problem   *problem.Problem // nil for a note
	Condition string           // the text that Problem refers to, if it is in a condition

	File, Note string
	Detail     bool        // the note continues the previous one
	Topic      *bags.Topic // the ROS topic that the note describes, or nil
	Field      *Field      // likewise, a field of one
}

// Checker checks inputs and counts their problems. Open and Report are required.
type Checker struct {
	Open   func(name string) ([]byte, error) // reads worlds, Player configurations and their includes
	Report func(Finding)
	Files  []string // all that are checked together; see Configuration

	Topics     []string              // whose fields are listed, in place of each bag's topics
	PrepareBag func(*recording.File) // is called before a bag is read; may be nil
	Cache      *scenario.Cache       // of the configurations that the caller has read; may be nil

	ownCache         scenario.Cache
	errors, warnings int
	setupWarnings    problem.List               // those that warnOfSetup has reported
	bags             map[string]*recording.File // see JoinBags
	parts            *joinedParts               // of Files; nil until it is needed
}

// ErrUnknownType means that neither the name nor the content of a file identifies its type.
var ErrUnknownType = errors.New("unknown file type; expected a world (.world), a Player configuration (.cfg) or log (.log), a recording (MCAP, ROS bag or CARMEN log), or a Callboard configuration (.toml)")

func (k *Checker) cache() *scenario.Cache { return cmp.Or(k.Cache, &k.ownCache) }

// Totals returns the problem counts, including problems beyond a file's reporting limit.
func (k *Checker) Totals() (errors, warnings int) { return k.errors, k.warnings }

// File checks a file according to its extension or content. Problems in the file are findings;
// the only error is ErrUnknownType.
func (k *Checker) File(name string) error {
	if _, ok := bundled.Find(name); ok {
		k.world(name)
		return nil
	}
	if recording.IsBag(name) {
		k.bag(name)
		return nil
	}
	ending := strings.ToLower(filepath.Ext(name))
	plain := recording.TrimCompression(name)
	if inner := strings.ToLower(filepath.Ext(plain)); plain != name && (inner == ".log" || inner == ".mcap") {
		ending = ".log" // that check reads both formats as a stream
	}
	if (ending == ".log" || ending == ".mcap") && k.skipsEmptyLastPart(name) {
		return nil
	}
	if ending == ".log" || ending == ".mcap" {
		defer k.reportMissingPart(name)
	}
	if k.byContent(name, ending) {
		return nil
	}
	switch ending {
	case ".cfg":
		k.playerConfiguration(name)
	case ".log":
		k.log(name)
	case ".mcap":
		k.mcapFile(name)
	case ".world", ".inc":
		k.world(name)
	case ".toml":
		k.Configuration(name)
	default:
		if !k.rosMap(name) {
			return ErrUnknownType
		}
	}
	return nil
}

// Conditions checks conditions as a broker with these settings would.
func (k *Checker) Conditions(settings *config.Config, texts []string) error {
	compiler, err := condition.New(condition.Config{Zones: settings.Zones, Length: settings.Limits.ConditionLength, History: settings.Limits.History() / 2})
	if err != nil {
		return err
	}
	topics := sync.OnceValue(k.bagTopics)
	var withPatterns []setup.Condition
	for i, text := range texts {
		name := "condition"
		if len(texts) > 1 {
			name = fmt.Sprintf("condition[%d]", i+1)
		}
		compiled, wrong := compiler.Condition(text)
		if wrong == nil && strings.Contains(text, "topic") && topics() != nil {
			wrong = compiler.CheckTopics(compiled, topics())
		}
		if wrong != nil {
			k.pointAt(text, problem.Problem{Place: problem.Place{File: name, Line: wrong.Line, Column: wrong.Column}, Message: wrong.Message})
			continue
		}
		if len(compiled.RobotPatterns()) > 0 {
			withPatterns = append(withPatterns, setup.Condition{Label: name, Text: text})
		}
		for _, w := range compiled.Warnings() {
			k.pointAt(text, problem.Problem{Place: problem.Place{File: name, Line: w.Line, Column: w.Column}, Warning: true, Message: w.Message})
		}
	}
	if len(withPatterns) > 0 || len(settings.Robots) > 0 {
		k.warnOfSetup(settings, withPatterns)
	}
	return nil
}

func (k *Checker) pointAt(text string, p problem.Problem) {
	k.count(p)
	k.Report(Finding{Problem: &p, Condition: text})
}

func (k *Checker) report(problems ...problem.Problem) {
	for _, p := range problems {
		k.count(p)
		k.Report(Finding{Problem: &p})
	}
}

// count adds a problem to the totals.
func (k *Checker) count(p problem.Problem) {
	if p.Warning {
		k.warnings++
	} else {
		k.errors++
	}
}

// wrong reports an error in a file as a whole.
func (k *Checker) wrong(file, message string) {
	k.report(problem.Problem{Place: problem.Place{File: file}, Message: message})
}

// fault reports an error from reading a binary file.
func (k *Checker) fault(file string, err error) { k.report(faultOf(file, 0, err)) }

// faultOf converts an error to a problem, at offset unless the error has its own position.
func faultOf(file string, offset int64, err error) problem.Problem {
	var p *problem.Problem
	if errors.As(err, &p) {
		return *p
	}
	return problem.Problem{Place: problem.Place{File: file}, Binary: true, Offset: offset, Message: err.Error()}
}

func (k *Checker) note(file, format string, values ...any) {
	k.Report(Finding{File: file, Note: fmt.Sprintf(format, values...)})
}

// more adds a line to the previous note.
func (k *Checker) more(file, format string, values ...any) {
	k.Report(Finding{File: file, Note: fmt.Sprintf(format, values...), Detail: true})
}
