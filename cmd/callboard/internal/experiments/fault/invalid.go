package fault

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// Affects reports whether the kind can change the readings of an interface. Invalid needs
// ranges or coordinates.
func (k Kind) Affects(interf player.Interface) bool {
	switch interf {
	case player.InterfaceRanger, player.InterfaceLaser, player.InterfaceSonar, player.InterfacePosition2D,
		player.InterfaceLocalize, player.InterfacePlanner, player.InterfaceFiducial, player.InterfaceBlobfinder:
		return true
	}
	return k != Invalid
}

// invalidate replaces the ranges or coordinates of a payload with NaN.
func invalidate(payload any) {
	nan := math.NaN()
	nowhere := iface.Pose2D{Px: nan, Py: nan, Pa: nan}
	switch p := payload.(type) {
	case *iface.RangerDataRange:
		fillNaN(p.Ranges)
	case *iface.LaserData:
		fillNaN(p.Ranges)
	case *iface.SonarData:
		fillNaN(p.Ranges)
	case *iface.Position2DData:
		p.Pos = nowhere
	case *iface.PlannerData:
		p.Pos = nowhere
	case *iface.LocalizeData:
		for i := range p.Hypoths {
			p.Hypoths[i].Mean = nowhere
		}
	case *iface.FiducialData:
		for i := range p.Fiducials {
			p.Fiducials[i].Pose = iface.Pose3D{Px: nan, Py: nan, Pz: nan, Proll: nan, Ppitch: nan, Pyaw: nan}
		}
	case *iface.BlobfinderData:
		for i := range p.Blobs {
			p.Blobs[i].Range = float32(nan)
		}
	}
}

func fillNaN[T float32 | float64](values []T) {
	for i := range values {
		values[i] = T(math.NaN())
	}
}
