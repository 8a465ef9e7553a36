package recording

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"callboard/internal/mcap"
	"callboard/player"
)

// SentCommand is a command or request that a clip's robot was sent.
type SentCommand struct {
	Interface string  // such as "position2d"
	Time      float64 // s, of the robot's latest reading
	Type      player.Type
	Subtype   uint8
	Body      []byte // XDR
}

// Commands returns the messages of WriteCommand for a robot, in order. A file without an index has none.
func (f *File) Commands(robot string) ([]SentCommand, error) {
	if f.format != MCAP {
		return nil, nil
	}
	summary, err := f.summary()
	if summary == nil {
		return nil, err
	}
	prefix := "/" + robot + "/"
	selected := summary.Select(mcap.Selection{Channels: func(c *mcap.Channel) bool {
		schema := summary.Schema(c.SchemaID)
		return schema != nil && schema.Name == commandSchema && strings.HasPrefix(c.Topic, prefix)
	}})
	defer selected.Close()
	var all []SentCommand
	for {
		message, err := selected.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		var c command
		if err := json.Unmarshal(message.Data, &c); err != nil {
			return nil, fmt.Errorf("run: command %d in %s: %w", len(all)+1, f.name, err)
		}
		device := strings.TrimPrefix(summary.Channels()[message.ChannelID].Topic, prefix)
		interf, _, _ := strings.Cut(device, "/")
		all = append(all, SentCommand{Interface: interf, Time: float64(c.Time), Type: c.Type, Subtype: c.Subtype, Body: c.Body})
	}
}
