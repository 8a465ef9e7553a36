package worldfile

// DecodeOccupancy reads an image as Player's mapfile driver does. It returns the cells row
// by row from the lowest: 1 for a pixel that is over 95% dark, -1 for one that is at most
// 10% dark, and otherwise 0, unknown. negate exchanges dark and light. Alpha is ignored.
func DecodeOccupancy(data []byte, negate bool) (width, height int, cells []int8, err error) {
	for _, threshold := range []float64{0.1, 0.95} {
		darker, err := (&rosMap{negate: negate, threshold: threshold}).decode(data)
		if err != nil {
			return 0, 0, nil, err
		}
		if cells == nil {
			width, height, cells = darker.width, darker.height, make([]int8, darker.width*darker.height)
			for i := range cells {
				cells[i] = -1
			}
		}
		for i := range cells {
			if darker.solid.has(i) {
				cells[(height-1-i/width)*width+i%width]++
			}
		}
	}
	return width, height, cells, nil
}
