"""Publishes BenchmarkDialects' scans in ROS 1, for the real rosbridge: scans.py together|spread."""

import math
import sys

import rospy
from sensor_msgs.msg import LaserScan

together = sys.argv[1] == "together"
rospy.init_node("scans")
robots = [rospy.Publisher(f"/r{i}/base_scan", LaserScan, queue_size=10, tcp_nodelay=True) for i in range(10)]
scan = LaserScan(angle_min=-math.pi / 2, angle_max=math.pi / 2, angle_increment=math.pi / 180, range_max=8)
scan.ranges = [1.5 + math.sin(i / 7) for i in range(181)]
scan.header.frame_id = "r0/base_laser_link"
pace = rospy.Rate(10 if together else 10 * len(robots))
while not rospy.is_shutdown():
    for i, robot in enumerate(robots):
        if i == 0 or not together:
            pace.sleep()
        scan.header.stamp = rospy.Time.now()
        robot.publish(scan)
