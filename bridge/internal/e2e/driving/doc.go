// Package driving tests on whole brokers that a velocity ends with its program, and that its duration
// counts the robot's time.
package driving
