// Package ros tests callboard serve with ROS robots.
package ros
