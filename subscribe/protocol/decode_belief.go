package protocol

import "encoding/json"

// nested decodes an object inside a message, and ignores its unknown fields.
func nested(known fields) setter {
	return func(field string, raw json.RawMessage) *Invalid {
		o, problem := readObject(raw, field)
		if problem != nil {
			return problem
		}
		return o.take(false, known)
	}
}

func belief(to *Belief) setter {
	return nested(fields{
		"cursors": entries(&to.Cursors, "an object of cursors", cursor),
		"robots":  entries(&to.Robots, "an object of sources", text),
		"states":  believedStates(&to.States),
	})
}

func cursor(to *Cursor) setter {
	return nested(fields{"incarnation": count(&to.Incarnation), "seq": count(&to.Seq)})
}

func believedStates(to *[]BelievedState) setter {
	var s BelievedState
	decode := nested(fields{
		"id": text(&s.ID), "robot": text(&s.Robot), "state": truth(&s.State),
		"interface": text(&s.Interface), "index": index(&s.Index), "time": number(&s.Time),
	})
	return func(field string, raw json.RawMessage) *Invalid {
		return list(field, raw, "a list of states", func(field string, raw json.RawMessage) *Invalid {
			if len(*to) == MaxBelievedStates {
				return &Invalid{Code: BadMessage, Field: field, Message: "too many states; omit the belief"}
			}
			s = BelievedState{}
			problem := decode(field, raw)
			*to = append(*to, s)
			return problem
		})
	}
}
