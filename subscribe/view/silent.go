package view

// SilentKinds returns the kinds of the silent devices that a filter accepts.
func (r *Robot) SilentKinds(accepts func(kind Kind, interf, name string) bool) (kinds Kinds) {
	for _, v := range r.sorted {
		if v.usable && v.dev.Annotation.Silent && accepts(v.kind, v.interf, v.name) {
			kinds |= v.kind.Set()
		}
	}
	return kinds
}
