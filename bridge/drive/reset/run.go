package reset

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// Grace is how long after its ttl a reset may take to begin the trial and to report.
const Grace = 2 * time.Second

// Ask has a broker carry out a step.
type Ask func(ctx context.Context, broker string, step Step) (Report, error)

// run leads the brokers of one world through the phases.
type run struct {
	Plan
	ask      Ask
	id       string
	deadline time.Time

	mu       sync.Mutex
	failures map[string]error // the first of each broker
}

// Run carries out a plan, and returns the result of each of its robots. It takes at most Grace
// longer than the deadline.
func Run(ctx context.Context, plan Plan, deadline time.Time, ask Ask) (results []protocol.RobotResult, warnings []string) {
	// Once begun, it must leave the world in a trial, also if the client has left.
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline.Add(Grace))
	defer cancel()
	r := &run{Plan: plan, ask: ask, id: rand.Text(), deadline: deadline, failures: map[string]error{}}
	warnings = plan.Warnings
	claimed, trial, err := r.claim(ctx)
	if err == nil && trial != 0 {
		r.askAll(ctx, claimed, Step{Phase: Suspend, Trial: trial})
		err = r.anyFailure()
	}
	if err == nil && trial != 0 {
		begin := Step{Phase: Begin}
		for _, report := range r.askAll(ctx, claimed, Step{Phase: Place, Models: plan.Models}) {
			begin.After = max(begin.After, report.Stamp)
			warnings = append(warnings, report.Warnings...)
		}
		r.askAll(ctx, claimed, begin)
	}
	for _, broker := range sorting.Keys(plan.Robots) { // in turn, or each would step a paused world
		var report Report
		if slices.Contains(claimed, broker) {
			report, _ = r.askOne(ctx, broker, Step{Phase: Finish})
		}
		results = append(results, r.resultsOf(broker, report, err)...)
		if failure := r.failures[broker]; failure != nil && err == nil && len(plan.Robots[broker]) == 0 {
			warnings = append(warnings, failure.Error()+", so its robots may begin the trial late")
		}
	}
	return results, warnings
}

// claim asks the brokers in a fixed order, so that two resets cannot wait for each other.
// next is the number of the new trial, or 0 if no robot has stopped.
func (r *run) claim(ctx context.Context) (claimed []string, next uint32, err error) {
	var latest uint32
	stopped := 0
	for _, broker := range sorting.Keys(r.Robots) {
		report, err := r.askOne(ctx, broker, Step{Phase: Claim, Robots: r.Robots[broker]})
		if err != nil {
			return claimed, 0, err
		}
		claimed = append(claimed, broker)
		latest = max(latest, report.Trial)
		stopped += report.Stopped
	}
	if stopped == 0 {
		return claimed, 0, nil
	}
	return claimed, latest + 1, nil
}

func (r *run) askAll(ctx context.Context, brokers []string, step Step) []Report {
	reports := make([]Report, len(brokers))
	var asking sync.WaitGroup
	for i, broker := range brokers {
		asking.Go(func() { reports[i], _ = r.askOne(ctx, broker, step) })
	}
	asking.Wait()
	return reports
}

func (r *run) askOne(ctx context.Context, broker string, step Step) (Report, error) {
	step.ID = r.id
	step.World = r.World
	step.Within = time.Until(r.deadline)
	// A broker that has stalled must leave the others time for the later phases.
	ctx, cancel := context.WithTimeout(ctx, step.TimeLeft()+Grace/4)
	defer cancel()
	report, err := r.ask(ctx, broker, step)
	if err == nil {
		return report, nil
	}
	problem := protocol.ProblemOf(err)
	if ctx.Err() != nil {
		problem = &protocol.Problem{Code: protocol.Unavailable, Message: "it did not answer in time"}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failures[broker] == nil {
		r.failures[broker] = &protocol.Problem{Code: problem.Code, Message: fmt.Sprintf("broker %s has not confirmed the reset: %s", broker, problem.Message)}
	}
	return Report{}, r.failures[broker]
}

func (r *run) anyFailure() error {
	for _, broker := range sorting.Keys(r.failures) {
		return r.failures[broker]
	}
	return nil
}

// resultsOf returns the results of a broker's robots. abort is why nothing was placed, or nil.
func (r *run) resultsOf(broker string, finished Report, abort error) []protocol.RobotResult {
	if abort == nil {
		abort = r.failures[broker]
	}
	if abort == nil {
		return finished.Results
	}
	problem := protocol.ProblemOf(abort)
	var results []protocol.RobotResult
	for _, robot := range r.Robots[broker] {
		results = append(results, protocol.RobotResult{Robot: robot, Error: &protocol.ErrorInfo{Code: problem.Code, Message: robot + ": " + problem.Message}})
	}
	return results
}
