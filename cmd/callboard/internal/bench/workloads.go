package bench

// Workloads lists all workloads, by name.
func Workloads() []Workload {
	return []Workload{
		adhoc(), direct(), engine(), first(), match(), mcapWorkload(), multicast(), playerServer(),
		push(), queryBench(), replaying(), roam(), simulation(), standby(), tasks(),
	}
}
