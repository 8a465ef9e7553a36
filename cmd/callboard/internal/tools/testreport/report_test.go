package main

import (
	"strings"
	"testing"
)

func TestReport(t *testing.T) {
	const passed = `{"Action":"pass","Package":"p","Test":"TestA"}`
	skipped := func(reason string) string {
		return `{"Action":"output","Package":"p","Test":"TestB/x","Output":"    b_test.go:7: ` + reason + `\n"}
			{"Action":"output","Package":"p","Test":"TestB/x","Output":"--- SKIP: TestB/x (0.00s)\n"}
			{"Action":"skip","Package":"p","Test":"TestB/x"}`
	}
	const list = "# a comment\r\np TestB/*: no corpus\r\n"
	for name, c := range map[string]struct {
		events  string
		list    string
		isShort bool
		fails   bool
		want    string
	}{
		"a skip is printed":  {events: passed + skipped("no npm"), want: "SKIP p TestB/x: no npm\n1 passed, 0 failed, 1 skipped\n"},
		"a listed skip":      {events: passed + skipped("no corpus"), list: list, want: "SKIP p TestB/*: no corpus\n"},
		"for another reason": {events: passed + skipped("no npm"), list: list, fails: true, want: "FAIL unlisted skip: p TestB/x: no npm\n"},
		"a listed sibling":   {events: passed + skipped("no npm"), list: "p TestB/y: no npm", fails: true, want: "unlisted skip"},
		"left for later":     {events: passed + skipped("-short"), list: list, isShort: true, want: "1 tests run only without -short"},
		"left for nobody":    {events: passed + skipped("-short"), list: list, fails: true, want: "unlisted skip"},
		"nothing ran":        {events: `{"Action":"pass","Package":"p"}`, fails: true, want: "0 passed"},
		"a failure": {
			events: passed + `{"Action":"output","Package":"p","Test":"TestB","Output":"got 1\n"}
				{"Action":"fail","Package":"p","Test":"TestB"}{"Action":"fail","Package":"p"}`,
			fails: true, want: "got 1\nFAIL p TestB\n1 passed, 1 failed",
		},
		"a panic": {
			events: passed + `{"Action":"output","Package":"p","Test":"TestB","Output":"panic: x\n"}{"Action":"fail","Package":"p"}`,
			fails:  true, want: "panic: x\nFAIL p\n",
		},
		"a build error": {
			events: passed + `{"Action":"build-output","Output":"undefined: x\n"}{"Action":"fail","Package":"q"}`,
			fails:  true, want: "undefined: x\nFAIL q\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			r := newReport(&out)
			r.isShort = c.isShort
			if c.list != "" {
				r.allowOnly(c.list)
			}
			if err := r.read(strings.NewReader(c.events)); err != nil {
				t.Fatal(err)
			}
			err := r.summarize()
			if (err != nil) != c.fails || !strings.Contains(out.String(), c.want) {
				t.Errorf("got the error %v and\n%s\nwant failure %v and %q", err, &out, c.fails, c.want)
			}
		})
	}
}

func TestInterruptedRunShowsRunningTests(t *testing.T) {
	var out strings.Builder
	r := newReport(&out)
	r.handle(event{Action: "output", Package: "p", Test: "TestSlow", Output: "the robot drove\n"})
	if err := r.summarize(); err == nil || !strings.Contains(out.String(), "the robot drove") {
		t.Errorf("got the error %v and the output %q", err, out.String())
	}
}
