package recordingcmd

import (
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// askSelection is ask for a query that has --select and no condition.
func (q *querier) askSelection(c *cli.Context, minInterval, hold *cmdutil.FlagValue[time.Duration]) error {
	for _, flag := range []string{"condition", "trigger", "for", "summary", "episodes"} {
		if c.IsSet(flag) {
			return cmdutil.Usagef("CONDITION missing: --%s needs one", flag)
		}
	}
	q.onlySelects = true
	return q.ask(c, "true", minInterval, hold)
}

// selectedReadings returns a subscription that matches each reading of the inputs that --select names.
// A condition is tested on the readings that it names, also in a term that cannot change its result.
func (q *querier) selectedReadings() []protocol.Subscription {
	var expressions []string
	for _, name := range q.names {
		expressions = append(expressions, "("+q.asked[0].Select[name]+"\n)") // it may end with a comment
	}
	sub := q.asked[0]
	sub.Condition = "true || [" + strings.Join(expressions, ", ") + "] == nil"
	return []protocol.Subscription{sub}
}
