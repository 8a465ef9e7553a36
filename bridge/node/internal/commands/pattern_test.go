package commands

import (
	"testing"

	"callboard/subscribe/protocol"
)

func TestPatternReportsRobotBetweenBrokers(t *testing.T) {
	parts := patternParts{robots: map[string]protocol.RobotResult{}, answered: map[string]bool{}}
	parts.add("b1", patternPart{Fleet: []string{"read", "moving"}}, nil)
	parts.add("b2", patternPart{PatternResult: protocol.PatternResult{Robots: []protocol.RobotResult{{Robot: "read", OK: true}}}}, nil)
	parts.addUnread("hold")
	if !parts.robots["read"].OK || parts.robots["moving"].Error == nil {
		t.Errorf("the results are %+v", parts.robots)
	}
}

func TestRobotBetweenBrokersKeepsTheOrder(t *testing.T) {
	parts := patternParts{robots: map[string]protocol.RobotResult{}, answered: map[string]bool{}}
	parts.add("b1", patternPart{Fleet: []string{"moving"}}, nil)
	if !parts.hasRefusal() {
		t.Error("the order would release a robot whose reply is an error")
	}
}
