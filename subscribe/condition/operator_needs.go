package condition

// EachNeed calls do for each field and sector that the operator's arguments read.
func (o *Operator) EachNeed(do func(*Need)) {
	for _, argument := range o.args {
		needs := argument.Needs()
		for i := range needs {
			do(&needs[i])
		}
	}
}
