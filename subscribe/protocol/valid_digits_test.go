package protocol

import (
	"encoding/json"
	"testing"
)

func TestValidSeesEachByteOfLongNumber(t *testing.T) {
	const number = "1234567890.12345678901234567890"
	for at := range len(number) {
		for replacement := range 256 {
			text := []byte(number)
			text[at] = byte(replacement)
			if got := Valid(text); got != json.Valid(text) {
				t.Errorf("Valid(%q) = %v", text, got)
			}
		}
	}
}
