package condition

import (
	"cmp"
	"slices"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/view"
)

const maxTopicWords = 512 // of one topic

// TopicWords are a ROS topic and its fields, for editors.
type TopicWords struct {
	Name    string `json:"name"` // relative, if the topic is in a robot's namespace
	Type    string `json:"type"`
	Problem string `json:"problem,omitempty"` // why it cannot be decoded
	// Fields have paths such as pose.covariance or status[].level. The constants follow, with their values.
	Fields []Word `json:"fields"`
}

// TopicVocabulary returns the words of topics by name. Robots that share a name share its entry.
func TopicVocabulary(topics []*player.Topic) []TopicWords {
	all := []TopicWords{}
	for _, t := range topics {
		words := TopicWords{Name: cmp.Or(t.Relative(), t.Name), Type: t.Type, Fields: []Word{}}
		if slices.ContainsFunc(all, func(other TopicWords) bool { return other.Name == words.Name }) {
			continue
		}
		if typ, err := view.TopicType(t); err != nil {
			words.Problem = err.Error()
		} else {
			words.addFields(typ)
		}
		all = append(all, words)
	}
	sorting.SortFunc(all, func(a, b TopicWords) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func (w *TopicWords) addFields(typ *rosdef.Type) {
	add := func(word Word) {
		if len(w.Fields) < maxTopicWords {
			w.Fields = append(w.Fields, word)
		}
	}
	typ.Leaves(func(path string, leaf *rosdef.Type) { add(Word{Name: path, Type: leaf.Name}) })
	if status := view.ComponentType(typ); status != nil {
		status.Leaves(func(path string, leaf *rosdef.Type) { add(Word{Name: componentsField + "[]." + path, Type: leaf.Name}) })
	}
	for _, k := range typ.Constants {
		add(Word{Name: k.Name, Type: k.Type, Doc: "= " + k.Value})
	}
}
