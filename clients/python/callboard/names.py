"""The names that a broker accepts, for type checkers."""

from typing import Literal

type Trigger = Literal["every", "rising", "change"]
type Keep = Literal["all", "latest"]
type CommandName = Literal[
    "velocity", "extend", "stop", "hold", "take", "release", "goto", "goal", "localize",
    "motor_power", "power", "motors", "set_odometry", "odometry", "reset_odometry",
    "set_pose", "pose", "get_pose", "reset", "get_color", "get_paused", "get_speed", "pause", "step", "speed", "forget",
]
