package messages

// Append encodes a message that was decoded as this type.
func (t *Type) Append(b []byte, f Format, m Message) []byte {
	e := Begin(b, f)
	e.fields(t, m)
	return e.Bytes()
}

func (e *Encoder) fields(t *Type, m Message) {
	for _, f := range t.Fields {
		switch v := m[f.Name].(type) {
		case []byte:
			e.Uint8s(f.Name, v)
		case []any:
			e.list(f, v)
		default:
			e.value(f.Name, f.Type, v)
		}
	}
}

func (e *Encoder) list(f Field, list []any) {
	switch f.Type {
	case "float32":
		Float32s(e, f.Name, numbers[float64, float64](list))
	case "float64":
		e.Float64s(f.Name, numbers[float64, float64](list), f.Size != Variable)
	case "int8":
		e.Int8s(f.Name, numbers[int64, int8](list))
	case "int32":
		e.Int32s(f.Name, numbers[int64, int32](list))
	default:
		e.Array(f.Name, len(list))
		for _, v := range list {
			e.value("", f.Type, v)
		}
		e.EndArray()
	}
}

func numbers[From int64 | float64, To int8 | int32 | float64](list []any) []To {
	out := make([]To, len(list))
	for i, v := range list {
		out[i] = To(v.(From))
	}
	return out
}

func (e *Encoder) value(name, kind string, v any) {
	switch v := v.(type) {
	case bool:
		e.Bool(name, v)
	case string:
		e.String(name, v)
	case int64:
		e.Int(name, words[kind], v)
	case Stamp:
		e.Time(name, v)
	case float64:
		if kind == "float32" {
			e.Float32(name, float32(v))
		} else {
			e.Float64(name, v)
		}
	case Message:
		e.Begin(name)
		e.fields(types[kind], v)
		e.End()
	}
}
