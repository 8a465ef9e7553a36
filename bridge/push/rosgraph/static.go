package rosgraph

import "callboard/bridge/push/ros"

// StaticTransforms returns the message of /tf_static: the fixed frames of all robots
// that the member may read. Its stamps are 0, since it holds at any time.
func (m *Member) StaticTransforms(f ros.Format) []byte {
	var all []ros.Transform
	for _, r := range m.Snapshot().Robots {
		if m.Grant.Subscribe && m.Grant.Allows(r.Name) {
			all = r.appendMounts(all)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return ros.AppendTransforms(nil, f, 0, all)
}

// appendMounts appends the frames that are fixed to the robot.
func (r *Robot) appendMounts(all []ros.Transform) []ros.Transform {
	if r.base != nil {
		all = append(all, ros.Transform{Parent: r.Frames + ros.FrameFootprint, Child: r.Frames + ros.FrameBase})
	}
	for _, d := range r.Devices {
		if d.Frame == ros.FrameBase {
			continue
		}
		on := d.known.Mount()
		if d.Geometry != nil {
			on.Z += r.top()
		}
		all = append(all, ros.Transform{Parent: r.Frames + ros.FrameBase, Child: r.Frames + d.Frame, Pose: on})
	}
	return all
}
