package bridge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/config"
	"callboard/bridge/extensions/clip/clipview"
	"callboard/bridge/push"
	"callboard/bridge/recording"
	"callboard/internal/concurrent"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// ClipViewer serves the web UI of a clip until ctx ends. The broker checks tokens for it.
type ClipViewer func(ctx context.Context, clip ClipView) error

// ClipView is a clip to show, and where.
type ClipView struct {
	Path     string
	Listener net.Listener
	Rules    []config.Rule // the broker's, at present
}

// maxSurveyed bounds the clips whose robots are remembered.
const maxSurveyed = 64

// clips gives clients the broker's clips, as far as their tokens allow. It implements push.Clips.
type clips struct {
	bridge  *Bridge
	viewers clipview.Pool
	found   concurrent.Pointer[foundClip]

	mu       sync.Mutex // held during a survey, so that surveys use at most one CPU
	surveyed map[clientapi.Clip]clipContents
}

// clipContents is what a token must cover to open a clip.
type clipContents struct {
	robots          []string
	hasForeignTopic bool // one robot's topic was read on another
}

type foundClip struct {
	clip clientapi.Clip
	at   time.Time
}

func (c *clips) List(grant clientapi.Grant) ([]clientapi.Clip, error) {
	l := c.bridge.life.Load()
	switch {
	case !grant.Subscribe:
		return nil, &protocol.Problem{Code: protocol.Forbidden, Message: "the token does not allow subscriptions, which clips need"}
	case l == nil:
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: "this broker is not active"}
	}
	return slices.DeleteFunc(l.clipWriter.List(), func(one clientapi.Clip) bool { return !grant.Allows(one.Robot) }), nil
}

func (c *clips) Find(ctx context.Context, name string, grant clientapi.Grant) (clientapi.Clip, error) {
	clip, err := c.lookUp(name, grant)
	if err != nil || grant.AllRobots() {
		return clip, err
	}
	inside, err := c.contentsOf(ctx, clip)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return clientapi.Clip{}, push.ErrNoClip
	case err != nil:
		return clientapi.Clip{}, fmt.Errorf("reading the clip: %w", err)
	case inside.hasForeignTopic:
		return clientapi.Clip{}, &protocol.Problem{Code: protocol.Forbidden, Message: "the clip includes a topic of another robot, so it needs a token for all robots"}
	case slices.ContainsFunc(inside.robots, func(robot string) bool { return !grant.Allows(robot) }):
		return clientapi.Clip{}, &protocol.Problem{Code: protocol.Forbidden, Message: "the clip includes robots that the token does not allow"}
	}
	return clip, nil
}

// lookUp reuses a recent result, because a viewer makes many requests and List reads folders.
func (c *clips) lookUp(name string, grant clientapi.Grant) (clientapi.Clip, error) {
	const reuseFor = time.Second
	if last := c.found.Load(); last != nil && last.clip.Name == name && time.Since(last.at) < reuseFor && grant.Subscribe && grant.Allows(last.clip.Robot) {
		return last.clip, nil
	}
	all, err := c.List(grant)
	if i := slices.IndexFunc(all, func(one clientapi.Clip) bool { return one.Name == name }); i >= 0 {
		c.found.Store(&foundClip{all[i], time.Now()})
		return all[i], nil
	}
	return clientapi.Clip{}, cmp.Or(err, push.ErrNoClip)
}

// contentsOf reads the file, because the rule may have changed since it was written.
func (c *clips) contentsOf(ctx context.Context, clip clientapi.Clip) (clipContents, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if contents, ok := c.surveyed[clip]; ok {
		return contents, nil
	}
	file, err := recording.Open(clip.Path)
	if err != nil {
		return clipContents{}, err
	}
	defer file.Close()
	survey, err := file.Survey(ctx, nil)
	if err != nil {
		return clipContents{}, err
	}
	var contents clipContents
	for _, r := range survey.Robots {
		contents.robots = append(contents.robots, r.Name)
	}
	if contents.hasForeignTopic, err = hasForeignTopic(ctx, file); err != nil {
		return clipContents{}, err
	}
	if c.surveyed == nil || len(c.surveyed) == maxSurveyed {
		c.surveyed = map[clientapi.Clip]clipContents{}
	}
	c.surveyed[clip] = contents
	return contents, nil
}

// hasForeignTopic looks at each message, because a survey has no description of a topic that was closed.
func hasForeignTopic(ctx context.Context, file *recording.File) (bool, error) {
	reader, err := file.Reader(recording.Options{Want: func(*player.Device, uint8) bool { return false }})
	if err != nil {
		return false, err
	}
	defer reader.Close()
	for ctx.Err() == nil {
		record, err := reader.Next()
		switch {
		case err == io.EOF:
			return false, nil
		case errors.As(err, new(*problem.Problem)): // skipped, as in a survey
		case err != nil:
			return false, err
		case record.Kind == recording.Data && record.Device.Annotation.Topic != nil && record.Device.Annotation.Topic.Foreign:
			return true, nil
		}
	}
	return false, ctx.Err()
}

func (c *clips) View(ctx context.Context, clip clientapi.Clip, opening string) (net.Conn, error) {
	view := c.bridge.config.ViewClip
	if view == nil {
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: "this broker has no viewer; download the clip and open it with callboard view"}
	}
	return c.viewers.Dial(ctx, clip.Name+"/"+opening, func(ctx context.Context, listener net.Listener) error {
		err := view(ctx, ClipView{Path: clip.Path, Listener: listener, Rules: c.bridge.settings.Load().Rules})
		if err != nil && ctx.Err() == nil {
			c.bridge.config.Logger.Warn("cannot show a clip", "clip", clip.Name, "error", err)
		}
		return err
	})
}
