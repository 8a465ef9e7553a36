package readingtext

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	callboard "callboard/clients/go"
)

var oven = callboard.Reading{Robot: "oven", Interface: "custom", Time: new(9.0)}

func describe(r callboard.Reading, err error) string {
	if err != nil {
		return err.Error()
	}
	fields, _ := json.Marshal(r.Fields)
	return fmt.Sprintf("%s %s:%d %g %s", r.Robot, r.Interface, r.Index, *r.Time, fields)
}

var lineCases = map[string]string{
	"\ufeff{\"a\":1,\"time\":2,\"index\":3}\r\n \r\n{\"reading\":4}":                  `1 oven custom:3 2 {"a":1}|3 oven custom:0 9 {"reading":4}`,
	"\xff\xfe{\x00}\x00\n\x00":                                                        `1 oven custom:0 9 {}`,
	`{"op":"notify","robot":"r","interface":"position2d","time":1,"reading":{"x":2}}`: `1 r position:0 1 {"x":2}`,
	`{"interface":"ranger","reading":{"nearest":0}}`:                                  `1 oven sonar:0 9 {"nearest":0}`,
	`{"robto":"r","reading":{}}`:                                                      `1 unknown key "robto"; expected robot, interface, index, time, world or reading`,
	`{"a":[NaN,Infinity],"b":"\"NaN","index":1.0}`:                                    `1 oven custom:1 9 {"a":[null,null],"b":"\"NaN"}`,
	`{"time":"noon"}`:        `1 time is "noon"; expected a number of seconds`,
	"null\n{\"a\":\"\xe9\"}": `1 expected one JSON object per line, such as {"heat": 41}|2 invalid UTF-8`,
}

func TestLines(t *testing.T) {
	check := func(input, want string) {
		var all []string
		for line := range Lines(strings.NewReader(input), oven) {
			all = append(all, fmt.Sprint(line.Number, " ", describe(line.Reading, line.Err)))
		}
		if got := strings.Join(all, "|"); got != want {
			t.Errorf("%.80q:\ngot  %s\nwant %s", input, got, want)
		}
	}
	for input, want := range lineCases {
		check(input, want)
	}
	check(strings.Repeat("x", 3<<20)+"\n{}", "1 the line is longer than 1 MiB|2 oven custom:0 9 {}")
}

func TestArguments(t *testing.T) {
	for args, want := range map[string]string{
		`a=41 b=true c=x=y d="7" e=.5 f=[1,2] g= h=NaN time=3`: `oven custom:0 3 {"a":41,"b":true,"c":"x=y","d":"7","e":0.5,"f":[1,2],"g":"","h":null}`,
		"heat":    "expected FIELD=VALUE",
		"a=1 a=2": "given twice",
		"a=41,5":  "ambiguous comma",
		"a=-inf":  "negative infinity",
	} {
		if got := describe(Arguments(strings.Fields(args), oven)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}

// FuzzParse checks that every accepted reading can be encoded.
func FuzzParse(f *testing.F) {
	for input := range lineCases {
		f.Add(input)
	}
	f.Fuzz(func(t *testing.T, input string) {
		check := func(r callboard.Reading, err error) {
			if _, bad := json.Marshal(r); err == nil && bad != nil {
				t.Fatal(bad)
			}
		}
		check(parseLine([]byte(input), oven))
		check(Arguments([]string{"a=" + input}, oven))
	})
}
