package recordingcmd

import (
	"sync"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
)

// reportReplayEnd prints a line each time a replay has finished, until it is stopped.
func reportReplayEnd(env *cmdutil.Env, r *replay.Replay) (stop func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		ticker := time.NewTicker(progressEvery)
		defer ticker.Stop()
		var reported replay.Progress
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			now := r.Progress()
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
