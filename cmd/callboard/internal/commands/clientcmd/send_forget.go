package clientcmd

import (
	"encoding/json"
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
)

// printForgotten prints the result of a forget. An unreachable broker is no failure, because it is
// the usual reason for the command.
func printForgotten(env *cmdutil.Env, robot string, text json.RawMessage) error {
	var result protocol.ForgetResult
	if err := json.Unmarshal(text, &result); err != nil {
		return fmt.Errorf("reading the result of forget: %w", err)
	}
	for _, f := range result.Forgotten {
		if f.Robot {
			fmt.Fprintf(env.Stdout, "broker %s forgot %s\n", f.Broker, robot)
		}
		if len(f.Devices) > 0 {
			fmt.Fprintf(env.Stdout, "broker %s forgot %s of %s\n", f.Broker, strings.Join(f.Devices, ", "), robot)
		}
		for _, warning := range f.Warnings {
			fmt.Fprintln(env.Stderr, "warning:", safetext.Line(warning))
		}
	}
	for _, broker := range result.Unreachable {
		fmt.Fprintf(env.Stdout, "broker %s is unreachable, and may still remember %s\n", broker, robot)
	}
	return nil
}
