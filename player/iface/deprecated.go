package iface

// Former names of message bodies. Each is an alias of the type that its message decodes to.
//
// Deprecated: Use the aliased type, or get a body through [Lookup].
type (
	ActarrayBrakesConfig         = struct{ Value uint8 }
	ActarrayMultiCurrentCmd      = struct{ Currents []float32 }
	ActarrayMultiSpeedCmd        = struct{ Speeds []float32 }
	ActarrayPowerConfig          = struct{ Value uint8 }
	BlobfinderImagerConfig       = struct{ Brightness, Contrast, ColorMode, AutoGain int32 }
	Graphics3DCmdRotate          = struct{ A, X, Y, Z float64 }
	Graphics3DCmdTranslate       = struct{ X, Y, Z float64 }
	IMUResetEulerConfig          = struct{ Orientation Pose3D }
	IMUResetOrientationConfig    = struct{ Value uint32 }
	IRPowerReq                   = struct{ State uint8 }
	LaserPowerConfig             = struct{ State uint8 }
	LimbBrakesReq                = struct{ Value uint8 }
	LimbGeomReq                  = struct{ BasePos Point3D }
	LimbPowerReq                 = struct{ Value uint8 }
	LimbSetPoseCmd               = struct{ Position, Approach, Orientation Point3D }
	LimbSetPositionCmd           = struct{ Position Point3D }
	LimbSpeedReq                 = struct{ Speed float32 }
	PTZReqControlMode            = struct{ Mode uint32 }
	PTZReqGeneric                = struct{ Config []uint32 }
	Position1DPositionModeReq    = struct{ State uint32 }
	Position1DPositionPIDReq     = struct{ Kp, Ki, Kd float32 }
	Position1DPowerConfig        = struct{ State uint8 }
	Position1DResetOdomConfig    = struct{ Value uint32 }
	Position1DSetOdomReq         = struct{ Pos float32 }
	Position1DSpeedPIDReq        = struct{ Kp, Ki, Kd float32 }
	Position1DSpeedProfReq       = struct{ Speed, Acc float32 }
	Position1DVelocityModeConfig = struct{ Value uint32 }
	Position2DPositionModeReq    = struct{ State uint32 }
	Position2DPositionPIDReq     = struct{ Kp, Ki, Kd float32 }
	Position2DSpeedProfReq       = struct{ Speed, Acc float32 }
	Position2DVelocityModeConfig = struct{ Value uint32 }
	Position3DPositionModeReq    = struct{ Value uint32 }
	Position3DPositionPIDReq     = struct{ Kp, Ki, Kd float32 }
	Position3DPowerConfig        = struct{ State uint8 }
	Position3DSetOdomReq         = struct{ Pos Pose3D }
	Position3DSpeedPIDReq        = struct{ Kp, Ki, Kd float32 }
	Position3DSpeedProfReq       = struct{ Speed, Acc float32 }
	Position3DVelocityModeConfig = struct{ Value uint32 }
	PowerChargepolicyConfig      = struct{ EnableInput, EnableOutput uint8 }
	SonarPowerConfig             = struct{ State uint8 }
	WSNDatatypeConfig            = struct{ Value uint8 }
	WifiMACReq                   = struct {
		MAC string `xdr:"max=32"`
	}
)
