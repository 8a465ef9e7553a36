package experiment

import (
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"
)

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
	suite := junitSuite{Name: world, Tests: len(results)}
	for _, r := range results {
		c := junitCase{Name: r.Name(), Class: world, Time: fmt.Sprintf("%.3f", r.Took.Seconds()), Properties: []junitProperty{{"digest", r.Digest}}}
		for _, cell := range slices.Concat(r.ValueCells(measures), r.SkippedCells(measures), r.Combination.Cells()) {
			c.Properties = append(c.Properties, junitProperty{cell.Name, cell.Text()})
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
