package rosdef

import (
	"errors"
	"fmt"
	"strings"
)

// Library finds the types of topics. A nil Library has only the built-in types.
// It is safe for concurrent use.
type Library struct{ folders []*folder }

// NewLibrary returns a Library that also searches folders, at any depth, for
// PACKAGE/msg/TYPE.msg. An earlier folder takes precedence. Files are read only
// when a type needs them.
func NewLibrary(folders []string) (*Library, error) {
	library := &Library{}
	for _, path := range folders {
		f, err := openFolder(path)
		if err != nil {
			return nil, fmt.Errorf("--msg-path: %w", err)
		}
		library.folders = append(library.folders, f)
	}
	return library, nil
}

// Resolve returns the type of a topic. It uses the definition that the bag or
// bridge carries, if that is neither empty nor IDL; otherwise a built-in type, or
// else a file. Type.Definition returns the result as a self-contained text.
//
// Distributions differ in a few types, such as sensor_msgs/Range. If sample, a
// message of the topic, is not nil, Resolve prefers the definition that fits it.
// It is no error if none does: Validate reports that for each message.
func (l *Library) Resolve(name, encoding, carried string, sample []byte) (*Type, error) {
	if strings.TrimSpace(carried) != "" {
		t, err := l.parse(name, encoding, carried)
		if !errors.Is(err, ErrIDL) {
			return t, err
		}
	}
	preferred, err := build(name, encoding, findBuiltin, l.findFile)
	if err != nil && encoding == ROS1 && sample != nil && len(sample) == 0 {
		return Parse(name, encoding, "") // ROS 1 carries an empty text for a type without fields
	}
	if err != nil || sample == nil || preferred.Validate(sample) == nil {
		return preferred, err
	}
	for _, sources := range [][]source{{findEarlierBuiltin, l.findFile}, {l.findFile, findBuiltin}} {
		if t, err := build(name, encoding, sources...); err == nil && t.Validate(sample) == nil {
			return t, nil
		}
	}
	return preferred, nil
}

func (l *Library) findFile(name, _ string) (section, error) {
	pkg, base := splitName(name)
	if l != nil {
		for _, f := range l.folders {
			if paths := f.files()[pkg+"/"+base]; len(paths) > 0 {
				return readCopies(name, paths)
			}
		}
	}
	return section{}, &UnknownTypeError{name}
}
