package bridge

import (
	"context"
	"time"
)

// watchCertificates logs when a loaded certificate becomes invalid or valid, through
// time, a step of the clock or a reload.
func (b *Bridge) watchCertificates(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	logged := map[string]string{} // the current problem, by key
	report := func(key, file, problem string) {
		switch {
		case problem == logged[key]:
		case problem == "":
			b.config.Logger.Info("the certificates of "+key+" are valid again", "file", file)
		default:
			b.config.Logger.Error(key+" "+problem, "file", file)
		}
		logged[key] = problem
	}
	for {
		s, now := b.settings.Load(), time.Now()
		report("tls.cert", s.TLS.Cert, s.chain.Problem(now))
		report("tls.client_ca", s.TLS.ClientCA, s.authorities.Problem(now))
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}
