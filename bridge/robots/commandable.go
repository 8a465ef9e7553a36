package robots

// Commandable returns the sorted names of the robots that have a Player server, connected or not.
func (r *Robots) Commandable() []string {
	all := r.now()
	var names []string
	for _, name := range all.names {
		if all.byName[name].session.client != nil {
			names = append(names, name)
		}
	}
	return names
}
