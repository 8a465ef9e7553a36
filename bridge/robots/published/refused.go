package published

import (
	"math"

	"callboard/player"
	"callboard/subscribe/protocol"
)

// DevicesOf returns the devices for which an invalid message may be meant, or nil if it names none.
func DevicesOf(m *protocol.Publish) (all []Device) {
	if m.Robot == "" || len(m.Robot) > protocol.MaxID || m.Index < 0 || m.Index > math.MaxUint16 {
		return nil
	}
	interfaces := map[string][]player.Interface{
		"laser":    {player.InterfaceLaser},
		"sonar":    {player.InterfaceSonar},
		"position": {player.InterfacePosition2D, player.InterfacePosition3D},
		"power":    {player.InterfacePower},
		"custom":   {player.InterfaceCustom},
	}
	for _, one := range interfaces[m.Interface] {
		all = append(all, Device{one, uint16(m.Index)})
	}
	return all
}
