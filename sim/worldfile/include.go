package worldfile

import (
	"path"
	"strings"

	"callboard/internal/problem"
)

// builtInPrefix starts the name of a built-in include in messages.
const builtInPrefix = "(built in) "

// find reads an included file. It tries Stage's places first: the name relative to the world
// file's folder, and then the include path. Any other file that stands in adds a warning.
func (p *parser) find(name string, at problem.Place) (file, text string, err error) {
	written := candidates(p.top, name)[0]
	failure := p.readOnce(written)
	if failure == nil {
		if p.stageFolder != "" && !path.IsAbs(name) {
			p.Warnf(at, "using %s, but Stage 4.3 looks for it in %s, where it found an earlier include through STAGEPATH; put this include first", written, p.stageFolder)
		}
		return written, p.texts[written], nil
	}
	if file = p.searchPath(name); file != "" {
		p.foundOnPath[written] = file
		return file, p.texts[file], nil
	}
	unread := written + ": " + problem.OfFile(failure)
	if file, err = locate(p.top, name, at, &p.List, p.readOnce); err == nil {
		if file == path.Join(path.Dir(p.top), path.Base(name)) { // locate warns of other spellings
			p.Warnf(at, "%s; using %s, which Stage would not find", unread, file)
		}
		return file, p.texts[file], nil
	}
	base := path.Base(strings.ReplaceAll(name, `\`, "/"))
	text, isBuiltIn := library(base)
	if !isBuiltIn {
		return "", "", failure
	}
	p.Warnf(at, "%s; using Callboard's built-in %s, whose models may differ; correct the name, or add the file's folder to STAGEPATH", unread, strings.ToLower(base))
	p.builtIns = append(p.builtIns, p.List[len(p.List)-1])
	file = builtInPrefix + base
	if p.texts[file] == "" {
		p.texts[file] = text
		p.files = append(p.files, file)
	}
	return file, text, nil
}

// searchPath returns the file that Stage finds on the include path, or "". Stage searches by
// base name, and 4.3 takes later names as relative to the folder of the last match.
func (p *parser) searchPath(name string) string {
	if p.stageFolder != "" && !path.IsAbs(name) {
		if file := path.Join(p.stageFolder, name); p.readOnce(file) == nil {
			return file
		}
	}
	for _, folder := range p.includePath {
		if file := path.Join(folder, path.Base(name)); folder != "" && p.readOnce(file) == nil {
			p.stageFolder = folder
			return file
		}
	}
	return ""
}

// readOnce reads a file into p.texts, unless it is there.
func (p *parser) readOnce(file string) error {
	if _, isRead := p.texts[file]; isRead {
		return nil
	}
	data, err := p.open(file)
	if err == nil {
		p.texts[file] = string(data)
		p.files = append(p.files, file)
	}
	return err
}
