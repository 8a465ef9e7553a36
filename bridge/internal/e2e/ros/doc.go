// Package ros tests whole brokers with ROS programs, Foxglove and ROS robots.
package ros
