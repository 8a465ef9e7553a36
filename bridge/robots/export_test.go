package robots

// AddPublished adds a published robot to the default world.
func (r *Robots) AddPublished(name string) error { return r.addPublished(name, r.findWorld("")) }
