package view

import "callboard/subscribe/protocol"

// appendStrictJSON is AppendText with null in place of NaN and infinity.
func appendStrictJSON(dst []byte, v View) []byte {
	return append(dst, protocol.JSON(protocol.Seal(AppendText(nil, v)))...)
}

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *AIO) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Actarray) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Blinkenlight) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Blobfinder) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Bumper) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Coopobject) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *DIO) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Fiducial) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *GPS) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Gripper) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Health) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *IMU) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *IR) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Joystick) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Laser) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Limb) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Localize) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *PTZ) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Planner) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Position) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Position1D) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Power) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *RFID) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Sonar) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *SpeechRecognition) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *WSN) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }

// AppendJSON appends the view as a JSON object.
//
// Deprecated: Use [AppendText].
func (v *Wifi) AppendJSON(dst []byte) []byte { return appendStrictJSON(dst, v) }
