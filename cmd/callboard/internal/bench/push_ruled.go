package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/bench/stageload"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// limitRules returns a rule with a limit for each of stageload.RuleConditions.
func limitRules() (rules []config.Rule) {
	for i, when := range stageload.RuleConditions {
		rules = append(rules, config.Rule{Name: fmt.Sprint("rule-", i), When: when, Limit: &config.Limit{Forward: new(0.1)}})
	}
	return rules
}

// runRuled measures the CPU time that rules with limits add to the load of runRobots.
func runRuled(ctx context.Context, v Values, report func(Result)) error {
	rules := limitRules()
	alone, err := controlRun(ctx, v)
	if err != nil {
		return err
	}
	var without, ratios []float64
	for range 3 {
		var cores [2]float64
		for i, rules := range [][]config.Rule{nil, rules} {
			used, err := ruledLoad(ctx, v, rules)
			if err != nil {
				return err
			}
			cores[i] = used.cores() - alone.cores()
		}
		without, ratios = append(without, cores[0]), append(ratios, cores[1]/cores[0])
	}
	sorting.Sort(without)
	sorting.Sort(ratios)
	name := fmt.Sprintf("%d robots, %d rules each", v.Int("robots"), len(rules))
	report(Result{Case: name, Metric: "broker's CPU time without rules", Value: without[1], Unit: "cores"})
	report(Result{Case: name, Metric: "with rules, over without (median of 3)", Value: ratios[1], Unit: "1"})
	return nil
}

// ruledLoad returns the CPU time of the robots, a broker and one subscriber.
func ruledLoad(ctx context.Context, v Values, rules []config.Rule) (used load, err error) {
	fleet, err := benchtest.NewFleet(v.Int("robots"), v.Int("beams"))
	if err != nil {
		return used, err
	}
	err = withBroker(ctx, fleet, func(b *benchtest.Broker) error {
		s, err := benchtest.Attach(ctx, b.URL(), "subscriber", nil, nil)
		if err != nil {
			return err
		}
		if err := s.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near}); err != nil {
			return errors.Join(err, s.Close())
		}
		began, before := time.Now(), processorTime()
		sent, _, err := send(ctx, fleet, v)
		used = load{processorTime() - before, time.Since(began)}
		return errors.Join(err, b.Tested(ctx, sent), s.Close())
	}, rules...)
	return used, err
}
