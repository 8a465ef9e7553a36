package callboard

import (
	"cmp"
	"encoding/json"

	"callboard/subscribe/protocol"
)

// noticeID is the ID of a publish without a reading. The broker refuses it, which ends the device's last event.
const noticeID = publishPrefix + "0"

func (r Reading) device() publishedDevice {
	return publishedDevice{r.Robot, cmp.Or(r.Interface, "custom"), r.Index}
}

func (d publishedDevice) notice() []byte {
	text, _ := json.Marshal(map[string]any{ // strings and integers cannot fail
		"op": protocol.OpPublish, "id": noticeID, "robot": d.robot, "interface": d.kind, "index": d.index,
	})
	return text
}

// outdate ends the last event of an unsent reading's device, or of all devices if it names none.
func (c *Client) outdate(meant publishedDevice) {
	address := protocol.Publish{Robot: meant.robot, Interface: meant.kind, Index: meant.index, Reading: []byte("{}")}
	namesDevice := address.Validate() == nil
	c.mu.Lock()
	defer c.mu.Unlock()
	all := &c.publications
	for device, isOutdated := range all.isOutdated {
		if isOutdated || namesDevice && device != meant {
			continue
		}
		all.isOutdated[device] = true
		delete(all.lastIDs, device)
		if c.conn != nil && c.conn.failed == nil {
			c.conn.enqueue(device.notice())
		}
	}
}
