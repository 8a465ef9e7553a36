package iface

// ReqPlayerProbe is the request with which a broker measures its link to a robot through a
// Callboard server. It has no body. See "Probes" in player/server/DESIGN.md.
const ReqPlayerProbe uint8 = 241
