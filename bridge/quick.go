//go:build quick

package bridge

import (
	"context"
	"errors"
)

// The quick build of make demo links nothing of NATS.

func (b *Bridge) newCandidate() error {
	return errors.New("[store] is not in the quick build of make demo; run make build for the full binary")
}

func (b *life) newMember() (func(context.Context) error, error) {
	return nil, errors.New("[pool] is not in the quick build of make demo; run make build for the full binary")
}
