package clientapi

// PartialList is the result of Broker.List if some reachable brokers did not answer in time.
type PartialList struct {
	Items    []any
	Unlisted []string // the ids of those brokers
}

// SplitList returns the items in a result of Broker.List, and the brokers whose items are missing.
func SplitList(result any) (items any, unlisted []string) {
	if partial, isPartial := result.(PartialList); isPartial {
		return partial.Items, partial.Unlisted
	}
	return result, nil
}
