package experiment

import (
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"io"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/safetext"
)

// Columns returns four column names for each measure.
func Columns(measures []Measure) (names []string) {
	for _, m := range measures {
		names = append(names, m.Name+".min", m.Name+".mean", m.Name+".max", m.Name+".last")
	}
	return names
}

// Cells returns the values for Columns with a number of decimals, or exact if that is -1.
// A measure without values has empty cells.
func (r *Result) Cells(measures []Measure, decimals int) []string {
	cells := make([]string, 4*len(measures))
	for i, m := range measures {
		if s := r.Measures[m.Name]; s != nil {
			for k, v := range []float64{s.Min, s.Mean, s.Max, s.Last} {
				cells[4*i+k] = strconv.FormatFloat(v, 'f', decimals, 64)
			}
		}
	}
	return cells
}

// Moment returns Time as a decimal number, or "" if there is none.
func (r *Result) Moment() string {
	if r.Time == nil {
		return ""
	}
	return strconv.FormatFloat(*r.Time, 'f', -1, 64)
}

func exact(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// limitRules returns the rules with a limit, or none if no run reached its end.
func limitRules(results []Result) (rules []RuleResult) {
	for _, r := range results {
		for _, rule := range r.Rules {
			if rule.Limit != nil {
				rules = append(rules, rule)
			}
		}
		if rules != nil {
			break
		}
	}
	return rules
}

// WriteCSV writes a header and one row for each result.
func WriteCSV(w io.Writer, measures []Measure, results []Result) error {
	rows := [][]string{{"seed", "outcome", "digest", "rule", "robot", "time", "message"}}
	for _, name := range Columns(measures) {
		rows[0] = append(rows[0], safetext.Cell(name))
	}
	rows[0] = append(rows[0], "coverage", "distance")
	for _, rule := range limitRules(results) {
		for _, column := range []string{".count", ".seconds", ".blind_count", ".blind_seconds"} {
			rows[0] = append(rows[0], safetext.Cell(rule.Name+column))
		}
		if rule.Latch {
			rows[0] = append(rows[0], safetext.Cell(rule.Name+".latches"))
		}
	}
	rows[0] = append(rows[0], "collisions")
	for _, r := range results {
		row := []string{strconv.FormatUint(r.Seed, 10), string(r.Outcome), r.Digest, safetext.Cell(r.Rule), safetext.Cell(r.Robot), r.Moment(), safetext.Cell(r.Message)}
		coverage := ""
		if c, ok := r.Coverage(); ok {
			coverage = strconv.FormatFloat(c.Share, 'f', -1, 64)
		}
		row = append(append(row, r.Cells(measures, -1)...), coverage, exact(r.Distance))
		for _, rule := range r.Rules {
			if l := rule.Limit; l != nil {
				row = append(row, strconv.Itoa(l.Count), exact(l.Seconds), strconv.Itoa(l.BlindCount), exact(l.BlindSeconds))
			}
			if rule.Latch {
				row = append(row, strconv.Itoa(len(rule.Limit.Latches)))
			}
		}
		row = append(row, make([]string, len(rows[0])-len(row)-1)...)
		rows = append(rows, append(row, strconv.Itoa(r.Collisions)))
	}
	return csv.NewWriter(w).WriteAll(rows)
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name       string          `xml:"name,attr"`
	Class      string          `xml:"classname,attr"`
	Time       string          `xml:"time,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Failure    *junitProblem   `xml:"failure"`
	Error      *junitProblem   `xml:"error"`
	Warnings   string          `xml:"system-err,omitempty"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitProblem struct {
	Type    Outcome `xml:"type,attr"`
	Message string  `xml:"message,attr"`
	Details string  `xml:",chardata"`
}

// WriteJUnit writes a JUnit XML report with one test case for each result.
func WriteJUnit(w io.Writer, world string, measures []Measure, results []Result) error {
	suite, columns := junitSuite{Name: world, Tests: len(results)}, Columns(measures)
	for _, r := range results {
		c := junitCase{Name: fmt.Sprint("seed ", r.Seed), Class: world, Time: fmt.Sprintf("%.3f", r.Took.Seconds()), Properties: []junitProperty{{"digest", r.Digest}}}
		for i, cell := range r.Cells(measures, -1) {
			c.Properties = append(c.Properties, junitProperty{columns[i], cell})
		}
		for _, warning := range r.Warnings {
			c.Warnings += "warning: " + warning + "\n"
		}
		problem := &junitProblem{r.Outcome, r.Message, strings.Join(r.Details(), "\n")}
		switch r.Outcome {
		case Fail:
			c.Failure = problem
			suite.Failures++
		case Timeout, Error:
			c.Error = problem
			suite.Errors++
		}
		suite.Cases = append(suite.Cases, c)
	}
	text, err := xml.MarshalIndent(struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}{Suite: suite}, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	}
	return err
}
