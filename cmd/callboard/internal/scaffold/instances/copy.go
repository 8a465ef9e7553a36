package instances

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/player/playercfg"
)

// pathOptions are the options that Player's drivers read relative to the configuration, by driver.
var pathOptions = map[string][]string{
	"acts":        {"path", "configfile"},
	"amcl":        {"fiducial_map"},
	"mapfile":     {"filename"},
	"readlog":     {"filename"},
	"simpleshape": {"model"},
	"sphinx2":     {"hmm_dir", "map_file", "phone_file", "noise_file", "sendump_file", "task_dir", "lm_file", "dict_file"},
	"stage":       {"worldfile"},
	"vmapfile":    {"filename"},
}

// origin is the folder of the source configuration.
type origin struct {
	absolute string
	fromCopy string // as the generated folder refers to it
}

func locateOrigin(sourceFolder, folder string) (origin, error) {
	absolute, err := filepath.Abs(sourceFolder)
	if err != nil {
		return origin{}, err
	}
	if strings.ContainsAny(absolute, "\"\r\n") {
		return origin{}, fmt.Errorf("%q: Player cannot read a path with a quotation mark or line break; rename it", absolute)
	}
	folder, err = filepath.Abs(folder)
	if err != nil {
		return origin{}, err
	}
	relative, err := filepath.Rel(folder, absolute)
	// After a symbolic link, ".." leads somewhere else.
	if err != nil || resolveLinks(filepath.Join(resolveLinks(folder), relative)) != resolveLinks(absolute) {
		relative = absolute
	}
	return origin{absolute: filepath.ToSlash(absolute), fromCopy: filepath.ToSlash(relative)}, nil
}

// resolveLinks resolves the part of an absolute path that exists.
func resolveLinks(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	if parent := filepath.Dir(name); parent != name {
		return filepath.Join(resolveLinks(parent), filepath.Base(name))
	}
	return name
}

// copier rewrites a source for one instance. It replaces single values, and keeps all other bytes.
type copier struct {
	source       *Source
	origin       origin
	name         string // of the instance
	ports        []int  // for each of the source's
	replacements map[problem.Place]string
}

// Write writes a copy of the configuration, its world and their includes into a folder, and returns
// the path of the new configuration, NAME.cfg. ports has a port for each of Source.Ports. The files
// of writelog drivers get the prefix NAME-.
func (s *Source) Write(folder, name string, ports []int) (cfg string, err error) {
	files, err := s.copyWithWorld(name, ports, folder)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Join(folder, name), 0o777); err != nil {
		return "", err
	}
	for _, file := range files {
		if err := os.WriteFile(filepath.Join(folder, file.Name), file.Content, file.Mode); err != nil {
			return "", err
		}
	}
	return filepath.Join(folder, files[0].Name), nil
}

// copyWithWorld is copyFor, followed by the files of the instance's own world.
func (s *Source) copyWithWorld(name string, ports []int, folder string) ([]netplan.File, error) {
	from, err := locateOrigin(s.Folder(), folder)
	if err != nil {
		return nil, err
	}
	worldFiles, err := s.copyWorld(name, folder)
	if err != nil {
		return nil, err
	}
	return append(s.copyFor(name, ports, from, s.worldCopyName(name)), worldFiles...), nil
}

// copyFor returns an instance's configuration, followed by its copies of the included files.
// It names the source's world, unless ownWorld is set.
func (s *Source) copyFor(name string, ports []int, from origin, ownWorld string) (files []netplan.File) {
	c := copier{source: s, origin: from, name: name, ports: ports, replacements: map[problem.Place]string{}}
	for _, driver := range s.file.Drivers {
		c.moveAddresses(driver.Field("provides"), driver.Provides)
		c.moveAddresses(driver.Field("requires"), driver.Requires)
		switch driver.Name {
		case "passthrough":
			c.moveRemotePort(driver)
		case "writelog":
			c.renameLog(driver)
		default:
			c.movePaths(driver.Name, driver.Section)
		}
	}
	if _, place, _ := s.file.Worldfile(); ownWorld != "" {
		c.replacements[place] = quote(ownWorld)
	}
	for _, name := range s.names {
		files = append(files, netplan.File{Name: c.copyName(name), Content: c.rewrite(name), Mode: 0o644})
	}
	return files
}

func (c *copier) movedPort(port int) string {
	return strconv.Itoa(c.ports[slices.Index(c.source.ports, port)])
}

func (c *copier) moveAddresses(field *playercfg.Field, addresses []playercfg.Address) {
	for i, address := range addresses {
		if !c.source.serves(address) {
			continue
		}
		parts := strings.Split(field.Values[i].Text, ":") // key:host:port:interface:index, from the right
		if len(parts) == 2 {
			parts = slices.Insert(parts, 0, "")
		}
		parts[len(parts)-3] = c.movedPort(address.Port)
		c.replacements[address.Pos] = quote(strings.Join(parts, ":"))
	}
}

func (c *copier) moveRemotePort(driver *playercfg.Driver) {
	remote := playercfg.Address{Host: driver.Text("remote_host", 0, ""), Port: driver.Int("remote_port", 0, 0)}
	requiresOtherHost := slices.ContainsFunc(driver.Requires, func(a playercfg.Address) bool { return !a.Local() })
	if remote.Host == "" && requiresOtherHost {
		return
	}
	if c.source.serves(remote) {
		c.replacements[driver.Field("remote_port").Values[0].Pos] = c.movedPort(remote.Port)
	}
}

// renameLog keeps the instances from writing to the same file.
func (c *copier) renameLog(driver *playercfg.Driver) {
	prefix := c.name + "-"
	for _, option := range []string{"filename", "basename"} {
		if driver.Len(option) > 0 {
			value := driver.Field(option).Values[0]
			folder, name := path.Split(value.Text)
			c.replacements[value.Pos] = quote(folder + prefix + name)
			return
		}
	}
	name := driver.Field("name")
	c.replacements[name.Pos] = "basename " + quote(prefix+"writelog_") + " name"
}

func (c *copier) movePaths(driver string, section *playercfg.Section) {
	for _, field := range section.Fields {
		for _, value := range field.Values {
			switch {
			case value.Kind != playercfg.String || isAbsolute(value.Text):
			case slices.Contains(pathOptions[driver], field.Name):
				c.replacements[value.Pos] = quote(path.Join(c.origin.fromCopy, value.Text))
			case c.namesFile(field.Name, value.Text):
				// A plug-in may look beside the configuration, or in the working directory.
				c.replacements[value.Pos] = quote(c.origin.absolute + "/" + value.Text)
			}
		}
	}
	for _, inner := range section.Sections {
		c.movePaths(driver, inner)
	}
}

// namesFile reports whether the value of an unknown option is the path of a file beside the source.
func (c *copier) namesFile(option, value string) bool {
	if slices.Contains([]string{"name", "model", "provides", "requires"}, option) || !strings.ContainsAny(value, "./") {
		return false
	}
	_, err := os.Stat(filepath.Join(c.origin.absolute, value))
	return err == nil
}

// copyName numbers the included files, because those of different folders may have the same name.
func (c *copier) copyName(name string) string {
	number := slices.Index(c.source.names, name)
	if number == 0 {
		return c.name + ".cfg"
	}
	return fmt.Sprintf("%s-%d-%s", c.name, number, filepath.Base(name))
}

func (c *copier) rewrite(name string) (out []byte) {
	text := c.source.texts[name]
	tokens := lexer.Player(name, text)
	followsInclude := false
	for tokens.Rest() != "" {
		start := tokens.Offset()
		token := tokens.Next()
		replacement, isReplaced := c.replacements[token.Pos]
		switch {
		case isReplaced:
			out = append(out, replacement...)
		case followsInclude && token.Kind == lexer.String:
			out = append(out, quote(c.copyName(c.includedName(token.Text)))...)
		default:
			out = append(out, text[start:tokens.Offset()]...)
		}
		if token.Kind != lexer.Space {
			followsInclude = token.Kind == lexer.Word && token.Text == "include"
		}
	}
	return out
}

// includedName resolves an include as Player does: relative to the main file, at any depth.
func (c *copier) includedName(written string) string {
	if isAbsolute(written) {
		return written
	}
	return filepath.Join(c.source.Folder(), written)
}

func isAbsolute(name string) bool { return filepath.IsAbs(name) || strings.HasPrefix(name, "~") }

// quote returns a string in Player's syntax, which has no escapes.
func quote(text string) string { return `"` + text + `"` }
