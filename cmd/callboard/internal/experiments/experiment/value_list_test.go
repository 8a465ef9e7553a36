package experiment

import (
	"strings"
	"testing"
)

func TestAmbiguousListsAreRefused(t *testing.T) {
	for list, cause := range map[string]string{
		"0,25, 1,5":   "decimal point",
		"0,2;0,4":     "decimal point",
		"-0,5; 1":     "decimal point",
		"0,2 1,4":     "decimal point",
		"0,05":        "decimal point",
		"0,2,0,4":     `"0" is listed twice; a comma separates values, so write numbers with a decimal point`,
		"(1,2),(3,4)": "unpaired bracket",
		"[1,2]":       "unpaired bracket",
		`"1,2","3,4"`: "unpaired quotation mark",
		"'1,2','3,4'": "unpaired quotation mark",
	} {
		if v, err := ParseVariable("A=" + list); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s gave %q, %v; want %s", list, v.Values, err, cause)
		}
	}
}

func TestClearListsStayValid(t *testing.T) {
	for _, list := range []string{"1 2,3 4", "0.01, 0.05", "1, 2", "0,5", "01,02", "1;2,3;4", "(1 2),(3 4)", `"a b","c"`, "it's,its", "k=1,k=2"} {
		if v, err := ParseVariable("A=" + list); err != nil || len(v.Values) != 2 || v.Warning() != "" {
			t.Errorf("%s gave %q, %v", list, v.Values, err)
		}
	}
}
