package matrixtest

const stopTopic input = "stop" // a latched ROS topic that reports only changes

func stopTopicSituations() []situation {
	s := setup{recipe: "stop-topic", input: stopTopic, timeout: 1, isROS: true}
	exit := fail(earlyAt, stopTopic, dead)
	weakLink := []event{fail(earlyAt, stopTopic, late), fail(earlyAt+2, stopTopic, "")}
	return append(levelSituations(s, stands),
		s.alone("dead", stands, exit),
		s.alone("returning", cruise, exit, fail(soonAt, stopTopic, "")),
		s.alone("overflow", cruise, weakLink...),
		s.alone("lost-press", stands, weakLink[0], trigger(earlyAt+1, true), weakLink[1]))
}

// stopNode is what the node of the stop topic has last reported.
type stopNode struct {
	isRunning bool
	isPressed bool
}

// reportStop lets a dead node exit. A late one is behind a link whose queue overflows.
func (n *rosNodes) reportStop(s state) {
	n.congest(s.fault == late)
	next := stopNode{isRunning: s.fault != dead, isPressed: s.isTriggered}
	if next == n.stop {
		return
	}
	n.stop = next
	if !next.isRunning {
		n.bridge.SetLatched("/stop", nil)
		n.bridge.SetNodes("/stop", nil, []string{"/foxglove_bridge"})
		return
	}
	message := []byte{0}
	if next.isPressed {
		message[0] = 1
	}
	n.bridge.SetNodes("/stop", []string{"/stop_node"}, nil)
	n.bridge.SetLatched("/stop", message)
	n.publish("/stop", message)
}

func (n *rosNodes) congest(isWeak bool) {
	if !isWeak {
		n.bridge.Throttle(1)
		return
	}
	n.bridge.Throttle(0.02)
	noTransforms := make([]byte, 4)
	for range 150 {
		n.publish("/tf", noTransforms)
	}
}
