package recordingcmd

import (
	"sync"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/problem"
)

// reportReplayEnd prints a line each time a replay begins to wait for a consumer or has finished, until it is stopped.
func reportReplayEnd(env *cmdutil.Env, r *replay.Replay) (stop func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		ticker := time.NewTicker(progressEvery)
		defer ticker.Stop()
		var reported replay.Progress
		wasWaiting := false
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			now := r.Progress()
			if now.AwaitsConsumer && !wasWaiting {
				robot := problem.ShellWord(r.Ports()[0].Robots[0])
				env.Say(env.Stderr, "waiting for a subscription; to start now: callboard send %s pause off", robot)
			}
			wasWaiting = now.AwaitsConsumer
			if now.Ended && (!reported.Ended || now.Messages != reported.Messages) {
				env.Say(env.Stderr, "finished: %s", phrase.Plural(int(now.Messages), "message"))
				reported = now
			}
		}
	})
	return func() {
		close(done)
		running.Wait()
	}
}
