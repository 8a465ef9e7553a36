package statuscmd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"

	"golang.org/x/term"
)

// refreshPeriod is from one picture of a broker to the next, unless told otherwise.
const refreshPeriod = time.Second

// watchBroker asks a broker every period, and has what it says printed: on a
// terminal in place, until q or Ctrl-C, else one below the other. It ends after most
// times, unless that is 0. Objects follow each other as lines.
func watchBroker(ctx context.Context, env *cmdutil.Env, client *callboard.Client, period time.Duration, most int, objects bool,
	print func(env *cmdutil.Env, l lists, now time.Time) error) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var s *screen
	if env.Terminal(env.Stdout) && !objects {
		s = openScreen(env, end)
		defer s.close()
	}
	next := time.NewTicker(period)
	defer next.Stop()
	for times := 1; ; times++ {
		l, err := ask(ctx, client)
		switch {
		case ctx.Err() != nil:
			return nil // it was asked to end
		case err != nil:
			return err
		case s != nil:
			err = s.draw(func(inner *cmdutil.Env) error { return print(inner, l, time.Now()) })
		default:
			if times > 1 && !objects {
				fmt.Fprintln(env.Stdout)
			}
			err = print(env, l, time.Now())
		}
		if err != nil || times == most {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-client.Done():
			return client.Err()
		case <-next.C:
		}
	}
}

// screen is a terminal on which pictures follow each other in place.
type screen struct {
	env     *cmdutil.Env
	restore func()
}

// openScreen takes the terminal; q, Ctrl-C and Ctrl-D call end. What was on it is
// there again after close.
func openScreen(env *cmdutil.Env, end func()) *screen {
	s := &screen{env: env, restore: func() {}}
	if in, ok := env.Stdin.(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		if before, err := term.MakeRaw(int(in.Fd())); err == nil {
			s.restore = func() { term.Restore(int(in.Fd()), before) }
			go func() { // until the process ends: a read cannot be called off
				key := make([]byte, 1)
				for {
					if _, err := in.Read(key); err != nil || key[0] == 'q' || key[0] == 3 || key[0] == 4 {
						end()
						return
					}
				}
			}()
		}
	}
	io.WriteString(safetext.Raw(env.Stdout), "\x1b[?1049h\x1b[?25l") // another screen, no cursor
	return s
}

func (s *screen) close() {
	io.WriteString(safetext.Raw(s.env.Stdout), "\x1b[?25h\x1b[?1049l")
	s.restore()
}

// draw shows what print prints, as far as there is room.
func (s *screen) draw(print func(inner *cmdutil.Env) error) error {
	picture := &pictureOf{terminal: s.env.Stdout}
	guarded := safetext.Guard(picture)
	if err := print(&cmdutil.Env{Stdout: guarded, Stderr: guarded, Getenv: s.env.Getenv}); err != nil {
		return err
	}
	var b strings.Builder
	b.WriteString("\x1b[H")
	lines := strings.Split(strings.TrimRight(picture.String(), "\n"), "\n")
	if rows := terminalRows(s.env.Stdout); rows > 0 && len(lines) > rows {
		lines = append(lines[:rows-1], fmt.Sprintf("… %s more", phrase.Plural(len(lines)-rows+1, "line")))
	}
	for i, line := range lines {
		if i > 0 {
			b.WriteString("\r\n")
		}
		b.WriteString(line + "\x1b[K")
	}
	b.WriteString("\x1b[J")
	_, err := io.WriteString(safetext.Raw(s.env.Stdout), b.String())
	return err
}

// pictureOf is what is to be shown on a terminal, whose size it has.
type pictureOf struct {
	bytes.Buffer
	terminal io.Writer
}

// Fd is the terminal's.
func (o *pictureOf) Fd() uintptr {
	if f, ok := o.terminal.(interface{ Fd() uintptr }); ok {
		return f.Fd()
	}
	return ^uintptr(0)
}

// terminalRows is how many lines a terminal has; 0 for what is none.
func terminalRows(w io.Writer) int {
	if f, ok := w.(interface{ Fd() uintptr }); ok {
		if _, height, err := term.GetSize(int(f.Fd())); err == nil {
			return height
		}
	}
	return 0
}
