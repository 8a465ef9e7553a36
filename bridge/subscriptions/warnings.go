package subscriptions

import (
	"slices"
	"strings"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// maxNamedFields is how many custom fields one warning names.
const maxNamedFields = 8

// AddWarnings adds a subscription's warnings to the overlay's answer: those of its condition, the
// one about odometry, which may be "", and one for the custom fields that nobody has published.
func AddWarnings(m *protocol.Subscribed, program *subscribe.Subscription, odometry string, unknownFields []string) {
	all := slices.Concat([]string{m.Warning}, program.Warnings(), []string{odometry})
	if len(unknownFields) > 0 {
		named := unknownFields[:min(len(unknownFields), maxNamedFields)]
		all = append(all, "nobody has published custom."+strings.Join(named, ", custom.")+" yet")
	}
	m.Warning = strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
}
