//go:build quick

package bridge

import (
	"errors"

	"callboard/bridge/extensions"
)

// The quick build of make demo links nothing of NATS.

func newSpare(extensions.Environment) (extensions.Role, error) {
	return nil, errors.New("[store] is not in the quick build of make demo; run make build for the full binary")
}

func (b *life) joinPool() (extensions.Pool, error) {
	return nil, errors.New("[pool] is not in the quick build of make demo; run make build for the full binary")
}
