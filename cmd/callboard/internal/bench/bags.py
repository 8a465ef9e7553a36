"""Compare callboard query with the rosbags library at counting near scans.

Needs rosbags 0.11. For each workload and format, the script writes a bag in a
temporary folder and prints the CPU time and peak memory of both programs:

    python3 cmd/callboard/internal/bench/bags.py bin/callboard --megabytes 400

Both workloads have odometry and tf at 50 Hz, and scans at 10 Hz. "images" adds
camera images, which neither program reads. "small" adds an IMU at 100 Hz, and
a wheel's tf and velocity commands at 50 Hz.
"""

# mypy: disable-error-code="import-not-found, import-untyped"

import argparse
import contextlib
import itertools
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

FORMATS = ("sqlite", "mcap", "ros1", "mcap-zstd")
BYTES_PER_SCAN = {"images": 315_200, "small": 11_800}  # of all topics, by workload
TICK_NS = 20_000_000  # odometry and tf at 50 Hz
TICKS_PER_SCAN = 5  # scans and images at 10 Hz
BEAMS = 720
WIDTH = 640
HEIGHT = 480
START_NS = 1_700_000_000 * 10**9


def messages(store: Any, ros1: bool, workload: str, scans: int) -> Iterator[tuple[str, int, Any]]:
    """Yield the topic, time and message of a robot whose every tenth scan is near."""
    import numpy as np

    def make(kind: str, *fields: Any) -> Any:
        return store.types[kind.replace("/", "/msg/")](*fields)

    def header(time: int, frame: str) -> Any:
        stamp = make("builtin_interfaces/Time", time // 10**9, time % 10**9)
        sequence = (0,) if ros1 else ()
        return make("std_msgs/Header", *sequence, stamp, frame)

    def vector(x: float) -> Any:
        return make("geometry_msgs/Vector3", x, 0.0, 0.0)

    upright = make("geometry_msgs/Quaternion", 0.0, 0.0, 0.0, 1.0)

    def transform(time: int, parent: str, child: str, x: float) -> Any:
        pose = make("geometry_msgs/Transform", vector(x), upright)
        stamped = make("geometry_msgs/TransformStamped", header(time, parent), child, pose)
        return make("tf2_msgs/TFMessage", [stamped])

    random = np.random.default_rng(1)
    images = random.integers(0, 256, (16, WIDTH * HEIGHT), dtype=np.uint8)
    covariance = np.zeros(36)
    velocity = make("geometry_msgs/Twist", vector(0.5), vector(0.0))
    twist = make("geometry_msgs/TwistWithCovariance", velocity, covariance)
    inertia = (upright, covariance[:9], vector(0.0), covariance[:9], vector(0.1), covariance[:9])
    yield "/tf_static", START_NS, transform(START_NS, "base_link", "laser", 0.1)
    for tick in range(scans * TICKS_PER_SCAN):
        time = START_NS + tick * TICK_NS
        x = tick * 0.01
        pose = make("geometry_msgs/Pose", make("geometry_msgs/Point", x, 0.0, 0.0), upright)
        uncertain_pose = make("geometry_msgs/PoseWithCovariance", pose, covariance)
        yield "/odom", time, make("nav_msgs/Odometry", header(time, "odom"), "base_link", uncertain_pose, twist)
        yield "/tf", time, transform(time, "odom", "base_link", x)
        if workload == "small":
            yield "/tf", time, transform(time, "base_link", "wheel", 0.2)
            yield "/cmd_vel", time, velocity
            yield "/imu", time, make("sensor_msgs/Imu", header(time, "base_link"), *inertia)
        scan, phase = divmod(tick, TICKS_PER_SCAN)
        if phase == 0:
            ranges = random.uniform(0.5 if scan % 10 == 0 else 2, 9, BEAMS).astype(np.float32)
            geometry = (-3.14, 3.14, 6.28 / (BEAMS - 1), 0.0, 0.1, 0.1, 10.0)
            yield "/scan", time, make("sensor_msgs/LaserScan", header(time, "laser"), *geometry, ranges, ranges[:0])
        elif phase == 2 and workload == "images":
            layout = (HEIGHT, WIDTH, "mono8", 0, WIDTH)
            yield "/image", time, make("sensor_msgs/Image", header(time, "camera"), *layout, images[scan % len(images)])
        if workload == "small":
            time += TICK_NS // 2
            yield "/imu", time, make("sensor_msgs/Imu", header(time, "base_link"), *inertia)


def write(path: Path, workload: str, kind: str, megabytes: int) -> None:
    from rosbags import rosbag1, rosbag2
    from rosbags.typesys import Stores, get_types_from_msg, get_typestore

    ros1 = kind == "ros1"
    store = get_typestore(Stores.ROS1_NOETIC if ros1 else Stores.ROS2_JAZZY)
    if ros1:
        store.register(get_types_from_msg("geometry_msgs/TransformStamped[] transforms", "tf2_msgs/msg/TFMessage"))
        writer = rosbag1.Writer(path)
    else:
        plugin = rosbag2.StoragePlugin.SQLITE3 if kind == "sqlite" else rosbag2.StoragePlugin.MCAP
        writer = rosbag2.Writer(path, version=9, storage_plugin=plugin)
        if kind == "mcap-zstd":
            writer.set_compression(rosbag2.CompressionMode.STORAGE, rosbag2.CompressionFormat.ZSTD)
    serialize = store.serialize_ros1 if ros1 else store.serialize_cdr
    connections = {}
    with writer:
        for topic, time, message in messages(store, ros1, workload, megabytes * 10**6 // BYTES_PER_SCAN[workload]):
            if topic not in connections:
                connections[topic] = writer.add_connection(topic, message.__msgtype__, typestore=store)
            writer.write(connections[topic], time, serialize(message, message.__msgtype__))


def count_near_scans(path: Path) -> int:
    from rosbags.highlevel import AnyReader

    near = 0
    with AnyReader([path]) as reader:
        scans = [connection for connection in reader.connections if connection.topic == "/scan"]
        for connection, _, data in reader.messages(connections=scans):
            near += int(reader.deserialize(data, connection.msgtype).ranges.min() < 1)
    return near


class Usage(NamedTuple):
    seconds: float  # of CPU time
    megabytes: float  # peak resident memory
    output: bytes


def measure(command: list[str]) -> Usage:
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{command} failed")
    return Usage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, output)


def compare(callboard: str, folder: Path, workload: str, kind: str, megabytes: int, runs: int) -> None:
    # A child inherits the peak memory of its parent, so this process never imports rosbags.
    script = [sys.executable, __file__]
    name = f"{workload}-{kind}"
    bag = folder / (f"{name}.bag" if kind == "ros1" else name)
    if not bag.exists():
        subprocess.run([*script, "write", str(bag), workload, kind, str(megabytes)], check=True)
    ours = min(measure([callboard, "query", str(bag), "laser.min < 1", "--summary", "--json"]) for _ in range(runs))
    theirs = min(measure([*script, "count", str(bag)]) for _ in range(runs))
    counted = json.loads(ours.output)["count"]
    if counted != int(theirs.output):
        sys.exit(f"{name}: callboard counts {counted} scans and rosbags {int(theirs.output)}")
    print(
        f"{name:16} callboard {ours.seconds:.3f} s {ours.megabytes:4.0f} MB"
        f"   rosbags {theirs.seconds:.3f} s {theirs.megabytes:4.0f} MB   {theirs.seconds / ours.seconds:.1f} times",
        flush=True,
    )


def main() -> None:
    if sys.argv[1:2] == ["write"]:
        write(Path(sys.argv[2]), sys.argv[3], sys.argv[4], int(sys.argv[5]))
        return
    if sys.argv[1:2] == ["count"]:
        print(count_near_scans(Path(sys.argv[2])))
        return
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("callboard", help="the binary to measure")
    parser.add_argument("--megabytes", type=int, default=400, help="size of each bag")
    parser.add_argument("--runs", type=int, default=3, help="runs of each program; the fastest counts")
    parser.add_argument("--workload", action="append", choices=list(BYTES_PER_SCAN), help="default: all")
    parser.add_argument("--format", action="append", choices=FORMATS, help="default: all")
    parser.add_argument("--keep", metavar="DIR", help="keep the bags in DIR, and reuse those that are there")
    args = parser.parse_args()
    for workload, kind in itertools.product(args.workload or BYTES_PER_SCAN, args.format or FORMATS):
        with contextlib.nullcontext(args.keep) if args.keep else tempfile.TemporaryDirectory() as folder:
            compare(args.callboard, Path(folder), workload, kind, args.megabytes, args.runs)


if __name__ == "__main__":
    main()
