package annotate

import "callboard/player"

// declared implements client.Config.Declared.
func (a *Annotator) declared(addr player.Addr) player.Declaration {
	if d := a.devices[key(addr)]; d != nil {
		return d.reported.Declared
	}
	return player.Declaration{}
}
