package brokerfeed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/brokerapi"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

const (
	maxAnswer     = 64 << 20         // bytes
	answerTimeout = 10 * time.Second // in which a broker is to answer
	noticeAfter   = 2 * time.Second  // of waiting for floor plans
)

// Files returns what to store with a recording of a broker: its scenario, and the floor plans of the
// robots that some patterns select, or only their parameters if a world is given.
// The broker's zones override those of the given world.
// The result is nil if there is nothing to store.
func Files(ctx context.Context, client *callboard.Client, config callboard.Config, patterns []string, given *recording.World, log *slog.Logger) (*recording.World, error) {
	files, err := brokerPlans(ctx, client, config, patterns, log)
	if given != nil {
		var parameters recording.Parameters
		if err == nil {
			parameters, err = files.Parameters()
		}
		if err != nil {
			log.Warn("the parameters of the broker's worlds are not recorded", "err", err)
		}
		files = given.WithParameters(parameters)
	} else if err != nil {
		return nil, err
	}
	return withScenario(ctx, config, files, given, log), nil
}

// withScenario adds the broker's scenario to files, or logs why it cannot.
func withScenario(ctx context.Context, config callboard.Config, files, given *recording.World, log *slog.Logger) *recording.World {
	text, err := brokerScenario(ctx, config, given)
	if err != nil {
		log.Warn("the broker's zones and settings are not recorded; use --config with query and view", "err", err)
		return files
	}
	return scenario.Attach(files, text)
}

// brokerScenario returns the broker's scenario with the zones of a world, which may be nil.
func brokerScenario(ctx context.Context, c callboard.Config, world *recording.World) ([]byte, error) {
	text, err := get(ctx, c, "scenario", "")
	if err != nil {
		return nil, err
	}
	if text == nil {
		return nil, errors.New("the broker has no /api/scenario; let its proxy forward api/ beside the WebSocket")
	}
	s, problems := config.ParseScenario("/api/scenario", text)
	if err := problems.First(); err != nil {
		return nil, err
	}
	given, _ := scenario.Read("--world", world) // Stored has just written it
	if given == nil || len(given.Zones) == 0 {
		return text, nil // unchanged, so that the keys of a later release are kept
	}
	maps.Copy(given.Zones, s.Zones)
	s.Zones = given.Zones
	return s.Text()
}

// brokerPlans returns the floor plans that a broker has of the selected robots' worlds, to be
// kept with what is recorded; nil: there are none.
func brokerPlans(ctx context.Context, client *callboard.Client, config callboard.Config, patterns []string, log *slog.Logger) (*recording.World, error) {
	notice := time.AfterFunc(noticeAfter, func() {
		log.Warn("the recording has not started yet; waiting for the broker's floor plans")
	})
	defer notice.Stop()
	answer, err := client.List(ctx, "robots")
	if err != nil {
		return nil, fmt.Errorf("asking for the robots: %w", err)
	}
	var robots []placedRobot
	if err := json.Unmarshal(answer, &robots); err != nil {
		return nil, fmt.Errorf("the list of robots: %w", err)
	}
	var kept recording.World
	for _, world := range selectedWorlds(robots, patterns) {
		plan, err := get(ctx, config, "worlds/", world)
		switch {
		case err != nil:
			log.Warn("the floor plan of a world is not recorded", "world", world, "err", err)
		case plan != nil:
			kept.Files = append(kept.Files, recording.PlanFile(world, plan))
		}
	}
	if len(kept.Files) == 0 {
		return nil, nil
	}
	return &kept, nil
}

type placedRobot struct{ Robot, World string }

// selectedWorlds returns the worlds of the selected robots, sorted. Other plans would delay the start
// on a slow link. Any world may be needed if a pattern selects no robot, or one whose world is unknown.
func selectedWorlds(robots []placedRobot, patterns []string) (worlds []string) {
	isUnplaced := func(r placedRobot) bool { return r.World == "" && subscribe.MatchesAny(patterns, r.Robot) }
	selectsNone := func(pattern string) bool {
		return !slices.ContainsFunc(robots, func(r placedRobot) bool { return subscribe.MatchesAny([]string{pattern}, r.Robot) })
	}
	needsAll := slices.ContainsFunc(patterns, selectsNone) || slices.ContainsFunc(robots, isUnplaced)
	for _, r := range robots {
		if r.World != "" && (needsAll || subscribe.MatchesAny(patterns, r.Robot)) {
			worlds = append(worlds, r.World)
		}
	}
	sorting.Sort(worlds)
	return slices.Compact(worlds)
}

// get returns /api/ROUTE+NAME of the first broker that answers, or nil if it has none.
func get(ctx context.Context, config callboard.Config, route, name string) (body []byte, err error) {
	for _, broker := range config.Brokers {
		if body, err = getFrom(ctx, config, broker, route, name); err == nil {
			return body, nil
		}
	}
	return nil, err
}

func getFrom(ctx context.Context, config callboard.Config, broker, route, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	answer, err := brokerapi.Do(ctx, config, broker, http.MethodGet, route+url.PathEscape(name), nil)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		return nil, nil
	default:
		return nil, fmt.Errorf("the broker returned %s", answer.Status)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
	if err == nil && len(body) > maxAnswer {
		err = fmt.Errorf("larger than %d MB", maxAnswer>>20)
	}
	return body, err
}
