package rosgraph

import "callboard/bridge/extensions/ros/messages"

// StaticTransforms returns the message of /tf_static: the fixed frames of all robots
// that the member may read. Its stamps are 0, since it holds at any time.
func (m *Member) StaticTransforms(f messages.Format) []byte {
	var all []messages.Transform
	for _, r := range m.Snapshot().Robots {
		if m.Grant.Subscribe && m.Grant.Allows(r.Name) {
			all = r.appendMounts(all)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return messages.AppendTransforms(nil, f, 0, all)
}

// appendMounts appends the frames that are fixed to the robot.
func (r *Robot) appendMounts(all []messages.Transform) []messages.Transform {
	if r.base != nil {
		all = append(all, messages.Transform{Parent: r.Frames + messages.FrameFootprint, Child: r.Frames + messages.FrameBase})
	}
	for _, d := range r.Devices {
		if d.Frame == messages.FrameBase {
			continue
		}
		on := d.known.Mount()
		if d.Geometry != nil {
			on.Z += r.top()
		}
		all = append(all, messages.Transform{Parent: r.Frames + messages.FrameBase, Child: r.Frames + d.Frame, Pose: on})
	}
	return all
}
