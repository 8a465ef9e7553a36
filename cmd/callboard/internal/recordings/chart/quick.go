//go:build quick

package chart

import (
	"errors"
	"io"
)

func (d *Chart) draw(io.Writer, bool) error { return errors.ErrUnsupported }

func (s *Sweep) draw(io.Writer, bool) error { return errors.ErrUnsupported }
