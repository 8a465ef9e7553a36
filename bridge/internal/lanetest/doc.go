// Package lanetest tests with whole brokers that no interruption changes the order of fleet_first.
package lanetest
