package instances

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/lexer"
	"callboard/sim/worldfile"
)

// worldCopier rewrites a world and its includes for a folder of their own. Bitmaps stay where they are.
type worldCopier struct {
	source *Source
	parsed *worldfile.File
	origin origin   // of the world file
	names  []string // of the world file, then of the included files found so far
}

// worldCopyName returns the path of an instance's world, relative to its configuration.
// The file keeps its name, which is that of the world.
func (s *Source) worldCopyName(instance string) string {
	return path.Join(instance, filepath.Base(s.world))
}

// copyWorld returns an instance's world and its includes, for a subfolder of folder.
func (s *Source) copyWorld(instance, folder string) (files []netplan.File, err error) {
	parsed, problems := scenario.ParseWorld(worldfile.Open(s.open), s.world)
	if parsed == nil {
		return nil, problems.Err()
	}
	from, err := locateOrigin(filepath.Dir(s.world), filepath.Join(folder, instance))
	if err != nil {
		return nil, err
	}
	c := worldCopier{source: s, parsed: parsed, origin: from, names: []string{s.world}}
	for i := 0; i < len(c.names); i++ { // rewrite adds names
		text, err := c.rewrite(c.names[i])
		if err != nil {
			return nil, err
		}
		files = append(files, netplan.File{Name: path.Join(instance, c.copyName(c.names[i])), Content: text, Mode: 0o644})
	}
	files[0].Content = worldfile.AppendParameters(files[0].Content, s.Parameters)
	return files, nil
}

// copyName numbers the included files, because those of different folders may have the same name.
func (c *worldCopier) copyName(name string) string {
	if !slices.Contains(c.names, name) {
		c.names = append(c.names, name)
	}
	number := slices.Index(c.names, name)
	if number == 0 {
		return filepath.Base(name)
	}
	return fmt.Sprintf("%d-%s", number, filepath.Base(name))
}

func (c *worldCopier) rewrite(name string) (out []byte, err error) {
	data, err := c.source.open(name)
	if err != nil {
		return nil, err
	}
	tokens := lexer.Stage(name, string(data))
	lastWord := ""
	for tokens.Rest() != "" {
		start := tokens.Offset()
		token := tokens.Next()
		included, isInclude := c.parsed.Includes[token.Pos]
		switch {
		case isInclude:
			out = append(out, quote(c.copyName(included))...)
		case token.Kind == lexer.String && lastWord == "bitmap" && token.Text != "":
			out = append(out, quote(c.bitmapPath(token.Text))...)
		default:
			out = append(out, data[start:tokens.Offset()]...)
		}
		if token.Kind == lexer.Word {
			lastWord = token.Text
		}
	}
	return out, nil
}

// bitmapPath returns the path by which the copy refers to a bitmap of the original.
func (c *worldCopier) bitmapPath(written string) string {
	found := c.parsed.LocateBitmap(worldfile.Open(c.source.open), written)
	if absolute, err := filepath.Abs(found); err == nil {
		found = absolute
	}
	relative, err := filepath.Rel(c.origin.absolute, found)
	if err != nil || filepath.IsAbs(written) {
		return filepath.ToSlash(found)
	}
	return path.Join(c.origin.fromCopy, filepath.ToSlash(relative))
}
