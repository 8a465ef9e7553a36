// Package posetest tests whole brokers with robots whose odometry is zeroed.
package posetest
