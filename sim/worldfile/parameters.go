package worldfile

import (
	"bytes"
	"encoding/json"
	"fmt"

	"callboard/internal/problem"
)

// parametersComment starts the line in which a generated world names the values that it was made with.
const parametersComment = "\n# callboard parameters: "

// AppendParameters adds a comment to the text of a world, from which Load fills World.Parameters.
// It comes last, so that the other lines keep their numbers.
func AppendParameters(text []byte, parameters map[string]string) []byte {
	if len(parameters) == 0 {
		return text
	}
	encoded, _ := json.Marshal(parameters) // strings always encode
	return fmt.Appendf(text, "%s%s\n", parametersComment, encoded)
}

func (p *parser) readParameters(text []byte) (parameters map[string]string) {
	start := bytes.LastIndex(text, []byte(parametersComment))
	if start < 0 {
		return nil
	}
	encoded, _, _ := bytes.Cut(text[start+len(parametersComment):], []byte("\n"))
	if err := json.Unmarshal(encoded, &parameters); err != nil {
		at := problem.Place{File: p.top, Line: bytes.Count(text[:start], []byte("\n")) + 2, Column: 1}
		p.Warnf(at, `cannot read the parameters, so recordings will lack them; expected strings, as in {"SPEED":"0.3"}`)
		return nil
	}
	return parameters
}
