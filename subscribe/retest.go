package subscribe

// Wait lets time pass until an arrival time in s, for all sessions of the robot, in order.
func (s *Session) Wait(arrival float64) {}
