package annotate

import (
	"testing"

	"callboard/player"
)

// On Stage 4.3, a robot speeds up between two true poses, by about what its odometry is too long.
func TestScaleErrorIsNoLead(t *testing.T) {
	for _, scaleError := range []float64{-0.1, -0.015, 0.015, 0.05, 0.1} {
		for _, pollSteps := range []int{2, 5, 10, 50} {
			for percent := -60; percent <= 200; percent += 5 {
				var k track
				truth := start
				var odometry player.Transform
				for step := range 4 * pollSteps {
					distance := 0.05
					if step > pollSteps+pollSteps/2 {
						distance *= 1 + float64(percent)/100
					}
					truth = truth.Apply(player.Transform{X: distance})
					odometry.X += (1 + scaleError) * distance
					now := float64(step) / 10
					k.add(sample{time: now, pose: odometry, speed: 10 * distance})
					if step%pollSteps == 0 {
						k.truth = &sample{time: now, pose: truth}
					}
				}
				if k.lead.isPresent() {
					t.Fatalf("an error of %v, a pose every %d steps and %+d %% of speed show a lead", scaleError, pollSteps, percent)
				}
			}
		}
	}
}
