// Package lanetest tests with whole brokers that no interruption changes the order of fleet_first,
// and that slow links neither delay stops nor deceive rules.
package lanetest
