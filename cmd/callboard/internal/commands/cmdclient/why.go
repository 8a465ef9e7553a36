package cmdclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"

	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
)

// AskWhy asks the first broker that is in reach and active.
func AskWhy(ctx context.Context, config callboard.Config, q why.Question) (answer why.Answer, err error) {
	body, err := json.Marshal(q)
	if err != nil {
		return answer, err
	}
	for _, broker := range config.Brokers {
		var text []byte
		text, err = CallAPI(ctx, config, broker, http.MethodPost, "why", bytes.NewReader(body))
		if err == nil {
			return answer, json.Unmarshal(text, &answer)
		}
		if errors.Is(err, ErrNoRoute) {
			err = fmt.Errorf("broker %s does not serve api/why; let its proxy forward api/ beside the WebSocket", broker)
		}
		if refusal, ok := errors.AsType[*callboard.Error](err); ok && refusal.Code != protocol.Conflict {
			break
		}
	}
	return answer, ExplainDial(config, err)
}

// PrintTerms prints a table, and names the rule of each term if there are several.
func PrintTerms(w io.Writer, a why.Answer) error {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 4, ' ', 0)
	hasSeveralRules := slices.ContainsFunc(a.Terms, func(t why.Term) bool { return t.Rule != a.Terms[0].Rule })
	for _, term := range a.Terms {
		label := term.Text
		if hasSeveralRules {
			label = term.Rule + ": " + label
		}
		fmt.Fprintf(columns, "  %s\t%s\t%s\n", safetext.Line(label), why.ValueText(term.Value), safetext.Line(term.Detail))
	}
	if err := columns.Flush(); err != nil {
		return err
	}
	for line := range strings.Lines(text.String()) {
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}
