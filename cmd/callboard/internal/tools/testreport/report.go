package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// shortReason is the message with which a test leaves itself to make test-system.
const shortReason = "-short"

// event is a line of go test -json.
type event struct {
	Action  string
	Package string
	Test    string // "" for the package itself
	Output  string
	Elapsed float64 // s
}

// report prints packages and failures as they end, and skips at the end.
type report struct {
	out     io.Writer
	isShort bool
	allowed map[string]bool // descriptions of skips; nil: all are allowed

	output   map[string]map[string][]string // of what is running, by package and test
	passed   int
	failed   []string
	skipped  map[string]int // by description
	deferred int            // to make test-system

	isComplete map[string]bool // by package and top-level test: -short has made no difference
	hasEnded   map[string]bool // by package
}

func newReport(out io.Writer) *report {
	return &report{out: out, output: map[string]map[string][]string{}, skipped: map[string]int{}, isComplete: map[string]bool{}, hasEnded: map[string]bool{}}
}

// allowOnly takes a list with the description of a skip on each line. A comment matches no skip.
func (r *report) allowOnly(list string) {
	r.allowed = map[string]bool{}
	for line := range strings.Lines(list) {
		r.allowed[strings.TrimSpace(line)] = true
	}
}

func (r *report) read(events io.Reader) error {
	decoder := json.NewDecoder(events)
	for {
		var e event
		err := decoder.Decode(&e)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading the output of go test -json: %w", err)
		}
		r.handle(e)
	}
}

func (r *report) handle(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		r.keepOutput(e)
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

func (r *report) keepOutput(e event) {
	if strings.HasPrefix(e.Output, "=== ") {
		return
	}
	if r.output[e.Package] == nil {
		r.output[e.Package] = map[string][]string{}
	}
	tests := r.output[e.Package]
	tests[e.Test] = append(tests[e.Test], e.Output)
}

func (r *report) endTest(e event) {
	output := r.output[e.Package][e.Test]
	delete(r.output[e.Package], e.Test)
	r.noteCompleteness(e, output)
	switch e.Action {
	case "pass":
		r.passed++
	case "fail":
		r.failed = append(r.failed, e.Package+" "+e.Test)
		fmt.Fprint(r.out, strings.Join(output, ""))
	case "skip":
		r.countSkip(e, skipReason(output))
	}
}

// shortened matches the output of a test that is skipped, of systemtest.IsShort, and of rapid, which draws fewer cases.
var shortened = regexp.MustCompile(`-short\n|\[rapid\]`)

// noteCompleteness takes the end of a test or subtest.
func (r *report) noteCompleteness(e event, output []string) {
	parent, _, _ := strings.Cut(e.Test, "/")
	name := e.Package + " " + parent
	wasComplete, isKnown := r.isComplete[name]
	isWhole := e.Action == "pass" && !slices.ContainsFunc(output, shortened.MatchString)
	r.isComplete[name] = isWhole && (wasComplete || !isKnown)
}

// completeTests returns a line with the package and name of each test that need not run again.
func (r *report) completeTests() string {
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(r.isComplete)) {
		if r.isComplete[name] {
			fmt.Fprintln(&lines, name)
		}
	}
	return lines.String()
}

func (r *report) countSkip(e event, reason string) {
	if r.isShort && reason == shortReason {
		r.deferred++
		return
	}
	description := fmt.Sprintf("%s %s: %s", e.Package, e.Test, reason)
	parent, _, isSubtest := strings.Cut(e.Test, "/")
	allSubtests := fmt.Sprintf("%s %s/*: %s", e.Package, parent, reason)
	if isSubtest && r.allowed[allSubtests] {
		description = allSubtests
	}
	r.skipped[description]++
}

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// skipReason returns the first line of the last message. testscript prints its log after the reason.
func skipReason(output []string) string {
	reason := "no reason given"
	for _, line := range output {
		match := logLine.FindStringSubmatch(line)
		if match == nil || match[1] == "" {
			continue
		}
		reason = strings.TrimSpace(match[1])
		if reason == shortReason {
			break
		}
	}
	return reason
}

func (r *report) endPackage(e event) {
	r.hasEnded[e.Package] = true
	unfinished := r.output[e.Package]
	delete(r.output, e.Package)
	switch e.Action {
	case "pass":
		fmt.Fprintf(r.out, "ok  \t%s\t%.1fs\n", e.Package, e.Elapsed)
	case "fail": // a panic or a timeout is in the output of a test that never ended
		r.printUnfinished(unfinished)
		isOwnTest := func(name string) bool { return strings.HasPrefix(name, e.Package+" ") }
		if !slices.ContainsFunc(r.failed, isOwnTest) {
			r.failed = append(r.failed, e.Package)
		}
	}
}

func (r *report) printUnfinished(outputByTest map[string][]string) {
	for _, test := range slices.Backward(slices.Sorted(maps.Keys(outputByTest))) {
		fmt.Fprint(r.out, strings.Join(outputByTest[test], ""))
	}
}

// requirePackages returns an error if a package that the arguments name by its import path has no
// result. go test silently takes those that follow a flag for arguments of the tests.
func (r *report) requirePackages(args []string) error {
	for _, arg := range args {
		if strings.HasPrefix(arg, "callboard/") && !r.hasEnded[arg] {
			return fmt.Errorf("the package %s was not tested", arg)
		}
	}
	return nil
}

// summarize prints the skips and totals, and returns an error unless the run has passed.
func (r *report) summarize() error {
	for _, interrupted := range slices.Sorted(maps.Keys(r.output)) {
		r.printUnfinished(r.output[interrupted])
	}
	skipped := 0
	for _, description := range slices.Sorted(maps.Keys(r.skipped)) {
		if r.allowed != nil && !r.allowed[description] {
			r.failed = append(r.failed, "unlisted skip: "+description)
			continue
		}
		fmt.Fprintln(r.out, "SKIP", description)
		skipped += r.skipped[description]
	}
	for _, name := range r.failed {
		fmt.Fprintln(r.out, "FAIL", name)
	}
	if r.deferred > 0 {
		fmt.Fprintf(r.out, "%d tests run only without -short, as in make test-system\n", r.deferred)
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", r.passed, len(r.failed), skipped)
	if len(r.failed) > 0 {
		return errors.New("tests failed")
	}
	if r.passed == 0 {
		return errors.New("no test ran")
	}
	return nil
}
