package poses

import (
	"log/slog"
	"testing"

	"callboard/subscribe/condition"
)

// A fetcher may not see the moment without arguments, at which the stages forget their values.
func TestArgumentsDifferAfterValuesWereForgotten(t *testing.T) {
	h := New(Config{Logger: slog.New(slog.DiscardHandler)})
	list := []condition.Argument{{Text: "pose.x", Type: condition.NumberArgument}, {Text: "true", Type: condition.BoolArgument}}
	h.SetArguments(list[:1])
	first := h.Arguments()
	h.SetArguments(list)
	if second := h.Arguments(); second == first || !second.Continues(first) {
		t.Errorf("%s does not extend %s", second, first)
	}
	h.SetArguments(nil)
	h.SetArguments(list[:1])
	if again := h.Arguments(); again == first || again.Continues(first) {
		t.Errorf("%s continues %s", again, first)
	}
}
