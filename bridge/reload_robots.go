package bridge

import (
	"reflect"

	"callboard/bridge/config"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
)

// keptPlayers maps the index of each unchanged Player server in next to its index in old.
func keptPlayers(old, next *settings) map[int]int {
	byAddress := map[string][]int{}
	for i, p := range old.Players {
		byAddress[p.Address] = append(byAddress[p.Address], i)
	}
	kept := map[int]int{}
	for i, p := range next.Players {
		for _, previous := range byAddress[p.Address] {
			if reflect.DeepEqual(old.resolve(old.Players[previous]), next.resolve(p)) && old.sourceOf(p) == next.sourceOf(p) {
				kept[i] = previous
			}
		}
	}
	return kept
}

// share is a Player server that the broker reads for its pool.
type share struct {
	player config.Player
	turn   api.Turn
}

func (b *life) sharedServer(s share) robots.Server {
	server := b.server(s.player)
	server.Turn = s.turn
	return server
}

// reloadRobots replaces the sessions with all Player servers that have changed.
func (b *life) reloadRobots(old, next *settings, kept map[int]int) error {
	if b.robots == nil {
		return nil
	}
	if b.pool != nil {
		b.pool.SetOwn(next.Players)
	}
	var ended []string
	var added []robots.Server
	stays := map[int]bool{}
	for i, server := range b.servers() {
		if previous, ok := kept[i]; ok {
			stays[previous] = true
		} else {
			added = append(added, server)
		}
	}
	for i, p := range old.Players {
		if !stays[i] {
			ended = append(ended, p.Names()...)
		}
	}
	for _, s := range b.shares {
		before, after := !old.lists(s.player), !next.lists(s.player) // the configuration takes precedence
		changed := before != after || !reflect.DeepEqual(old.Settings(s.player), next.Settings(s.player))
		if changed && before {
			ended = append(ended, s.player.Names()...)
		}
		if changed && after {
			added = append(added, b.sharedServer(s))
		}
	}
	return b.robots.Replace(ended, added)
}
