package mainjob

import "testing"

func TestWorldKeepsItsNameInATrialOfItsOwn(t *testing.T) {
	p := newPartedRecording(t, "two.mcap", "a-cave/a", "b-cave/b")
	p.mark(1, 0, 1)
	p.drive(1, 20, 0.1)
	p.mark(2, 0)
	for tenths := 50; tenths <= 70; tenths++ {
		p.step(0, tenths, float64(tenths-50)/100)
	}
	files := p.end()
	const measure = "--world cave --measure x=position.x --csv "
	const eachWorld = `^0 file,world,.*\n[^,]*,a-cave,.*,1\n[^,]*,b-cave,.*,1\n[^,]*,a-cave,.*,2\n`
	expectQuery(t, files, measure+"--per-world", eachWorld)
	expectQuery(t, files, measure+"--per-robot", eachWorld)
	expectQuery(t, files, measure+"--robot a --summary", `^0 world,runs,.*\na-cave,2,`)
	expectQuery(t, files, measure+"--summary", `^0 world,runs,.*\ncave,2,`)
}
