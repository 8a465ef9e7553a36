package motion

// awaitsReset reports whether a command could move a robot that another sender is resetting.
func (m *Machine) awaitsReset(c *Command) bool {
	return m.Resetter != "" && c.From.ID != m.Resetter && m.mustAwaitOrders(c)
}
