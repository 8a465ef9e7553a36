package clientcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/sessionfile"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// gapAcknowledged is the reason of a gap for notifications that the session has had.
const gapAcknowledged = "acknowledged"

// checkTime bounds each list in the search for a client's session. It ends before a broker leaves a stalled one
// out of a list, which would look like an expired session.
const checkTime = time.Second

const resumeAdvice = "--resume FILE continues a session"

const mayHaveExpired = "notifications may be missing: the session has expired (limits.inbox.seconds), or a broker lacks its data"

// openSession opens the file of --resume.
func (w *watcher) openSession(name string) error {
	if name == "" {
		return cmdutil.Usagef("--resume is empty, expected a file name")
	}
	file, err := sessionfile.Open(name)
	if err != nil {
		return err
	}
	state := file.State()
	if other := w.otherArguments(state); other != "" {
		file.Close()
		return cmdutil.Usagef("%s has the session of watch %s; use the same arguments, or another file for a new session", name, other)
	}
	w.session = file
	w.resumed = len(state.Subscriptions) > 0
	w.config.Save = file.Save
	w.saved = make(chan struct{})
	if w.resumed {
		close(w.saved)
	} else if state.Session != "" {
		w.note("the session in %s has no subscription; starting a new one", name)
	}
	return nil
}

// otherArguments returns the arguments of a saved session if they differ from this watch's.
// Its waiting notifications would not match the new ones.
func (w *watcher) otherArguments(state callboard.State) string {
	for _, s := range state.Subscriptions {
		saved := watchArguments(s)
		if w.config.Client != "" && w.config.Client != state.Client {
			return fmt.Sprintf("%s --client %q", saved, state.Client)
		}
		if saved != watchArguments(w.subscription) {
			return saved
		}
	}
	return ""
}

// watchArguments returns a subscription's arguments in a fixed order, without defaults.
func watchArguments(s callboard.Subscription) string {
	words := []string{problem.ShellWord(strings.TrimSpace(s.Condition))}
	for _, robot := range sorting.Sorted(slices.Values(s.Robots)) {
		words = append(words, "--robot "+problem.ShellWord(robot))
	}
	for _, device := range sorting.Sorted(slices.Values(s.Devices)) {
		words = append(words, "--device "+problem.ShellWord(device))
	}
	for _, name := range sorting.Keys(s.Select) {
		text := s.Select[name]
		if text != name {
			text = name + "=" + text
		}
		words = append(words, "--select "+problem.ShellWord(text))
	}
	if cmp.Or(s.Trigger, protocol.TriggerEvery) != protocol.TriggerEvery {
		words = append(words, "--trigger "+s.Trigger)
	}
	if s.Keep == protocol.KeepLatest {
		words = append(words, "--keep "+s.Keep)
	}
	if s.MinInterval != 0 {
		words = append(words, fmt.Sprint("--min-interval ", s.MinInterval))
	}
	if s.For != 0 {
		words = append(words, fmt.Sprint("--for ", s.For))
	}
	if s.Initial {
		words = append(words, "--initial")
	}
	return strings.Join(words, " ")
}

// handleOrLeave reports whether an event was handled. If not, it is left for the next watch.
func (w *watcher) handleOrLeave(ctx context.Context, event callboard.Event, end context.CancelCauseFunc) bool {
	notification, is := event.(*callboard.Notification)
	if !is {
		w.handle(event, end)
		return true
	}
	select {
	case <-w.saved:
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return false
	}
	if w.exec != nil {
		return w.execute(ctx, []callboard.Event{event}, end)
	}
	if !w.print(notification, end) {
		return false
	}
	if !w.awaitRead(ctx, end) {
		return false
	}
	w.countPrinted(end)
	return true
}

// awaitRead reports whether the reader of stdout has taken the last line.
func (w *watcher) awaitRead(ctx context.Context, end context.CancelCauseFunc) bool {
	err := w.pipe.awaitEmpty(ctx, w.env.Stdout, w.note)
	if errors.Is(err, cmdutil.ErrUnread) {
		w.failure = err
		end(err)
	} else if err != nil {
		w.note("warning: the last line is still unread in the pipe; the next --resume prints it again")
	}
	return err == nil
}

// dialOnce connects, and warns if the session to resume has expired.
func (w *watcher) dialOnce(ctx context.Context, config callboard.Config) (*callboard.Client, error) {
	if !w.resumed {
		return callboard.Dial(ctx, config)
	}
	config.Resume = new(w.session.State())
	probe, probeErr := callboard.Dial(ctx, callboard.Config{
		Anonymous: true, Brokers: config.Brokers, Token: config.Token, TLS: config.TLS, ConnectTimeout: config.ConnectTimeout,
		Dial: config.Dial, Jitter: config.Jitter,
	})
	if cmdclient.OutOfReach(probeErr) && !isOverloaded(probeErr) {
		return nil, probeErr
	}
	var earlier *node.Subscription
	if probeErr == nil {
		earlier, probeErr = findSubscription(ctx, probe, config.Resume.Client)
		probe.Close()
	}
	w.expired = probeErr == nil && earlier == nil
	client, err := callboard.Dial(ctx, config)
	if err != nil {
		return nil, err
	}
	w.warnOfExpiry(config.Resume, probeErr)
	return client, nil
}

// knowsSource reports whether a saved session has a sequence of notifications.
func knowsSource(state *callboard.State) bool {
	for source := range state.Num {
		if source != protocol.Corrections {
			return true
		}
	}
	return false
}

// warnOfExpiry is needed because a gap reports only the loss of a source that the state knows.
func (w *watcher) warnOfExpiry(state *callboard.State, probeErr error) {
	if w.expired {
		w.note(mayHaveExpired)
	} else if probeErr != nil && !knowsSource(state) {
		w.note("notifications may be missing: cannot check whether the session has expired: %v", probeErr)
	}
}

// isOverloaded reports whether a broker has no room for a client. It may still let one replace its session.
func isOverloaded(err error) bool {
	refusal, ok := errors.AsType[*callboard.Error](err)
	return ok && refusal.Code == protocol.Overloaded
}

// findSubscription returns a subscription of a client at any broker, or nil.
func findSubscription(ctx context.Context, probe *callboard.Client, id string) (*node.Subscription, error) {
	subscriptions, err := listAs[node.Subscription](ctx, probe, "subscriptions")
	if err != nil {
		return nil, err
	}
	for _, s := range subscriptions {
		if s.Client == id {
			return &s, nil
		}
	}
	brokers, err := listAs[node.OtherBroker](ctx, probe, "brokers")
	if err != nil {
		return nil, err
	}
	for _, broker := range brokers {
		if broker.Error != "" {
			return nil, fmt.Errorf("broker %s does not answer", broker.ID)
		}
	}
	return nil, nil
}

func listAs[T any](ctx context.Context, client *callboard.Client, what string) (list []T, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	text, err := client.List(ctx, what)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("a broker does not answer within %s", checkTime)
	}
	if err == nil {
		err = json.Unmarshal(text, &list)
	}
	return list, err
}
