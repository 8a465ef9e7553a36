//go:build !unix

package natstest

import "errors"

// Freeze needs signals that this system lacks.
func (s *Server) Freeze() error { return errors.ErrUnsupported }

// Thaw does, too.
func (s *Server) Thaw() error { return errors.ErrUnsupported }
