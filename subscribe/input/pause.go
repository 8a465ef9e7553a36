package input

// LongPause is the time in s without any reading beyond which a recording has paused, or its clock
// has jumped. That is no fault of a sensor.
const LongPause = 3600
