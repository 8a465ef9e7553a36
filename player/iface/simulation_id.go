package iface

// WantSimulationID, as the DriverName of a DeviceDriverinfo, asks which simulation a server belongs to.
// Our simulator answers with SimulationIDPrefix and an identifier. Other servers name the device's driver.
const WantSimulationID = "callboard:simulation\x00"

// SimulationIDPrefix begins that answer.
const SimulationIDPrefix = "callboard:simulation:"
