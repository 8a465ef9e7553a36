package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/internal/sorting"
)

// LoadFiles is like Load for any number of files. It merges their tables key by key, and
// joins arrays of tables such as [[rule]]. A key with different values in two files is an
// error. Empty paths are skipped, and a file that is named twice is read once.
func LoadFiles(paths []string, override func(*Config)) (*Config, problem.List) {
	r := &reader{}
	var merged map[string]any
	var unreadable problem.List
	for i, path := range paths {
		if path == "" || slices.ContainsFunc(paths[:i], func(earlier string) bool { return sameFile(earlier, path) }) {
			continue
		}
		text, err := safefile.ReadNamed(path, maxFile)
		if err != nil {
			unreadable = append(unreadable, problem.Problem{Place: problem.Place{File: path}, Message: problem.Expecting(problem.OfFile(err), "a TOML file")})
			continue
		}
		document, src, problems := parseTOML(path, string(text))
		switch {
		case problems != nil:
			unreadable = append(unreadable, problems...)
		case r.source == nil:
			r.source = src
			merged = document
		default:
			r.merge("", merged, document, src)
		}
	}
	c := Default()
	if unreadable != nil { // the other files alone would have misleading problems
		return finish(c, unreadable, override)
	}
	c.source = r.source
	r.table("", merged, func(t *table) { r.document(t, c) })
	return finish(c, r.problems, override)
}

// sameFile reports whether two paths name one file, which need not exist.
func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(infoA, infoB)
	}
	absoluteA, errA := filepath.Abs(a)
	absoluteB, errB := filepath.Abs(b)
	return errA == nil && errB == nil && absoluteA == absoluteB
}

// origin is a key as its own file has it. Merging changes the indexes of arrays of tables.
type origin struct {
	file *source
	key  string
}

// merge adds the keys of a later file's table to the merged table at path.
func (r *reader) merge(path string, merged, later map[string]any, file *source) {
	for _, name := range sorting.Keys(later) {
		key := join(path, name)
		old, isSet := merged[name]
		oldTable, wasTable := old.(map[string]any)
		newTable, isTable := later[name].(map[string]any)
		oldList, wasList := asList(old)
		newList, isList := asList(later[name])
		switch {
		case !isSet:
			merged[name] = later[name]
			r.source.merged[key] = origin{file, key}
		case wasTable && isTable:
			r.merge(key, oldTable, newTable, file)
		case wasList && isList && path == "": // only the top level has arrays of tables
			for i := range newList {
				r.source.merged[element(key, len(oldList)+i)] = origin{file, element(key, i)}
			}
			merged[name] = slices.Concat(oldList, newList)
		case sameValue(old, later[name]):
			r.source.repeatedIn[key] = append(r.source.repeatedIn[key], file)
		default:
			r.conflict(key, file, "has another value")
		}
	}
}

// sameValue compares TOML values. An integer equals the float of the same value.
func sameValue(a, b any) bool {
	if x, isNumber := asFloat(a); isNumber {
		y, isNumber := asFloat(b)
		return isNumber && x == y
	}
	if x, isList := asList(a); isList {
		y, isList := asList(b)
		return isList && slices.EqualFunc(x, y, sameValue)
	}
	return reflect.DeepEqual(a, b)
}

// conflict reports a key of a later file. It omits the values, because URLs can hold passwords.
func (r *reader) conflict(key string, file *source, difference string) {
	if len(r.problems) < maxProblems {
		first := r.source.at(key)
		text := fmt.Sprintf("conflicts with %s:%d:%d, which %s; expected the key in only one file", first.File, first.Line, first.Column, difference)
		r.problems = append(r.problems, file.problem(key, text))
	}
}

// resolvePath resolves a key's relative path against the key's own file.
func (r *reader) resolvePath(key, relative string) string {
	path := filepath.Join(r.source.dirOf(key), relative)
	for _, file := range r.source.repeatedIn[key] {
		if !sameFile(path, filepath.Join(file.dirOf(key), relative)) {
			r.conflict(key, file, "is relative to another directory")
		}
	}
	return path
}

// originOf returns the file that a key of the merged document came from.
func (s *source) originOf(key string) origin {
	for end := len(key); s != nil && end > 0; end = strings.LastIndexAny(key[:end], ".[") {
		if from, found := s.merged[key[:end]]; found {
			return origin{from.file, from.key + key[end:]}
		}
	}
	return origin{s, key}
}

func (s *source) dirOf(key string) string {
	if s == nil {
		return "."
	}
	return filepath.Dir(s.originOf(key).file.name)
}

// otherKey matches the phrases with which the checks for duplicates name the other key.
var otherKey = regexp.MustCompile(`(the other is |same secret as |is also )(\w+[.\[][^ ;)]+)(?: in line \d+)?`)

// locateOtherKey adds the file and line to the other key in a message about merged files.
func (s *source) locateOtherKey(message string) string {
	if s == nil || len(s.merged) == 0 {
		return message
	}
	return otherKey.ReplaceAllStringFunc(message, func(phrase string) string {
		groups := otherKey.FindStringSubmatch(phrase)
		at := s.at(groups[2])
		if at.File == "" { // a flag or a default
			return phrase
		}
		return fmt.Sprintf("%s%s at %s:%d", groups[1], s.originOf(groups[2]).key, at.File, at.Line)
	})
}
