package annotate

import (
	"testing"

	"callboard/player"
)

// A robot drives in hops, turns in some, and stalls in one. Its odometry is 1 % too long.
func TestPoseIsTrueOnBothVersionsOfStage(t *testing.T) {
	for _, isMaster := range []bool{false, true} {
		for _, isGuessed := range []bool{false, true} {
			for pollSteps := 2; pollSteps <= 7; pollSteps++ {
				k := track{}
				if isGuessed {
					k.guess = &guess{}
				}
				truth := start
				var odometry, waiting player.Transform
				isStalled := false
				for step := range 200 {
					var motion player.Transform
					if step%10 >= 5 {
						motion = player.Transform{X: 0.1, Yaw: 0.05 * float64(step/10%3)}
					}
					odometry = odometry.Apply(player.Transform{X: 1.01 * motion.X, Yaw: motion.Yaw})
					tried := motion
					if isMaster {
						tried = waiting
						waiting = motion
					}
					if tried != (player.Transform{}) {
						isStalled = step/10 == 12
					}
					if !isStalled {
						truth = truth.Apply(tried)
					}
					now := float64(step) / 10
					k.add(sample{time: now, pose: odometry, speed: 10 * motion.X, turn: 10 * motion.Yaw, stall: isStalled})
					if step%pollSteps == 0 {
						k.truth = &sample{time: now, pose: truth}
					}
					distance, angle := apart(k.correction.Apply(odometry), truth)
					isWrong := !k.known || distance > 0.01 || angle > 1e-6
					if step > 20 && isWrong || k.guess.isRefuted() {
						t.Fatalf("master %v, guessed %v, every %d steps: step %d is %.3f m and %.3f rad off (known %v)",
							isMaster, isGuessed, pollSteps, step, distance, angle, k.known)
					}
				}
			}
		}
	}
}
