package experiment

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const decimalPointAdvice = "a comma separates values, so write numbers with a decimal point, as in 0.25,1.5"

var (
	commaInNumber = regexp.MustCompile(`\d,\d`)
	// decimalCommaList matches "0,25, 1,5", "0,2;0,4", "0,2 0,4" and "0,05".
	decimalCommaList = regexp.MustCompile(`^(?:` +
		`[+-]?\d+(?:,\d+)?(?:(?:,\s+|\s*;\s*)[+-]?\d+(?:,\d+)?)+|` +
		`[+-]?\d+,\d+(?:\s+[+-]?\d+,\d+)+|` +
		`(?:[+-]?\d+,)*[+-]?0,0\d+(?:,[+-]?\d+)*)$`)
	wholeNumberList = regexp.MustCompile(`^[+-]?\d+(?:,[+-]?\d+)+$`)
)

// splitValues splits the list of a Variable. It refuses one with a comma that was not meant to separate values.
func splitValues(list string) (values []string, err error) {
	list = strings.TrimSpace(list)
	if hasDecimalCommas(list) {
		return nil, errors.New("the list seems to have decimal commas; " + decimalPointAdvice)
	}
	seen := map[string]bool{}
	for value := range strings.SplitSeq(list, ",") {
		value = strings.TrimSpace(value)
		switch unpaired := unpairedMark(value); {
		case value == "":
			return nil, fmt.Errorf("value %d is empty; expected a list such as 0.3,0.6", len(values)+1)
		case unpaired != "":
			return nil, fmt.Errorf("the value %q has an unpaired %s; every comma separates values, so put spaces within one, as in '1 2,3 4'", value, unpaired)
		case seen[value] && wholeNumberList.MatchString(list):
			return nil, fmt.Errorf("%q is listed twice; %s", value, decimalPointAdvice)
		case seen[value]:
			return nil, fmt.Errorf("%q is listed twice", value)
		}
		seen[value] = true
		values = append(values, value)
	}
	return values, nil
}

func hasDecimalCommas(list string) bool {
	lacksSemicolon := func(value string) bool { return !strings.Contains(value, ";") }
	isOfTuples := !slices.ContainsFunc(strings.Split(list, ","), lacksSemicolon) // as in "1;2,3;4"
	return commaInNumber.MatchString(list) && decimalCommaList.MatchString(list) && !isOfTuples
}

// unpairedMark returns "bracket", "quotation mark" or "". An apostrophe within a value needs no partner.
func unpairedMark(value string) string {
	for _, pair := range []string{"()", "[]", "{}"} {
		if strings.Count(value, pair[:1]) != strings.Count(value, pair[1:]) {
			return "bracket"
		}
	}
	hasOuterApostrophe := strings.Trim(value, "'") != value
	if strings.Count(value, `"`)%2 == 1 || hasOuterApostrophe && strings.Count(value, "'")%2 == 1 {
		return "quotation mark"
	}
	return ""
}

// Warning returns "" unless a value seems to start a second variable, as in "A=1,2,B=3,4".
func (v Variable) Warning() string {
	if strings.Contains(v.Values[0], "=") { // the values are settings themselves
		return ""
	}
	for _, value := range v.Values {
		if name, _, isSetting := strings.Cut(value, "="); isSetting && variableName.MatchString(name) {
			return fmt.Sprintf("--vary gives %s the value %q; to vary %s too, repeat --vary", v.Name, value, name)
		}
	}
	return ""
}
