package condition

import (
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// The checks of the functions over lists. One that only selects elements keeps a list of a
// message's parts as it is, so that CheckTopics can follow it. The others get plain values.

// loopScope is what the checker knows inside a predicate.
type loopScope struct {
	predicate bool
	element   Type  // of #
	source    *node // the list that # ranges over
	inReduce  bool
	overScan  bool // this loop or one around it is over a laser's list
}

// loop counts a loop over a list, of so many steps for each element.
func (c *checker) loop(n node, steps int) *Error {
	c.cost += steps
	if c.cost > MaxCost {
		return c.costly(n, "the loops over lists are too expensive in total: more than %d steps for each element", MaxCost)
	}
	return nil
}

// list checks an argument that must be a list.
func (c *checker) list(k call, i int) (Type, *Error) {
	t, err := c.value(k.args[i])
	switch {
	case err != nil:
		return t, err
	case c.usePart(k.args[i], partList):
		return partList, nil
	case t == anyValue:
		return anyList, nil
	case t.base != baseList:
		return t, c.wrong(k.args[i], "%s takes a list, got %s", quoted(k.name), t)
	}
	return t, nil
}

// plainList is list for a function that needs plain values.
func (c *checker) plainList(k call, i int) (Type, *Error) {
	t, err := c.list(k, i)
	if err == nil && c.usePart(k.args[i], anyList) {
		return anyList, nil
	}
	return t, err
}

// firstList checks the number of arguments, and the list that comes first.
func (c *checker) firstList(k call, least, most int, check func(call, int) (Type, *Error)) (Type, *Error) {
	if err := c.arity(k, least, most); err != nil {
		return Type{}, err
	}
	return check(k, 0)
}

// each checks the second argument, which is evaluated for each element of the first.
func (c *checker) each(k call, list Type) (Type, *Error) {
	body, isPredicate := k.args[1].(*ast.PredicateNode)
	if !isPredicate {
		return Type{}, c.wrong(k.args[1], "%s takes an expression of `#` after its list", quoted(k.name))
	}
	member, isMember := k.args[0].(*ast.MemberNode)
	isScan := isMember && c.types[member.Node].base == baseView && c.types[member.Node].kind == view.KindLaser
	if isScan && c.overScan {
		return Type{}, c.costly(k.node, "nested loops over scans are too expensive: name the inner result with `let`")
	}
	before := c.visits
	outer := c.loopScope
	c.loopScope = loopScope{predicate: true, element: list.element(), source: &k.args[0], inReduce: k.name == "reduce", overScan: isScan || outer.overScan}
	t, err := c.value(body)
	c.loopScope = outer
	if err != nil {
		return t, err
	}
	return t, c.loop(k.node, c.visits-before)
}

// eachValue is each for an expression of any type.
func (c *checker) eachValue(k call, list Type) (Type, *Error) {
	if _, err := c.each(k, list); err != nil {
		return Type{}, err
	}
	body := k.args[1].(*ast.PredicateNode).Node
	c.useResult(body, anyValue)
	if c.isPart(resultOf(body)) {
		return anyValue, nil
	}
	return c.types[body], nil
}

// overList checks (list, predicate).
func (c *checker) overList(k call) (Type, *Error) {
	l, err := c.firstList(k, 2, 2, c.list)
	if err != nil {
		return l, err
	}
	t, err := c.each(k, l)
	if err == nil && !c.coerce(k.args[1], Bool).mayBe(Bool) {
		err = c.wrong(k.args[1], "the predicate of %s returns %s; expected true or false, as in `# < 1`", quoted(k.name), t)
	}
	return l, err
}

func predicateTo(t Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		_, err := c.overList(k)
		return t, err
	}
}

// selection returns the type of a call that selects or orders the elements of a list.
func (c *checker) selection(k call, list Type) Type {
	if len(k.args) > 0 && c.isPart(k.args[0]) {
		return c.addPart(k.node, k.args[0])
	}
	return list
}

// picked returns the type of a call that gives one element of a list.
func (c *checker) picked(k call, list Type) Type {
	if len(k.args) == 0 || !c.isPart(k.args[0]) {
		return list.element()
	}
	t := c.addPart(k.node, k.args[0])
	c.topic.parts[k.node].isPicked = true
	return t
}

func checkCount(c *checker, k call) (Type, *Error) {
	if len(k.args) != 1 {
		return predicateTo(Int)(c, k)
	}
	if err := c.typedArgument(k, 0, list(Bool)); err != nil {
		return Int, err
	}
	return Int, c.loop(k.node, 1)
}

func checkFilter(c *checker, k call) (Type, *Error) {
	l, err := c.overList(k)
	return c.selection(k, l), err
}

func checkFind(c *checker, k call) (Type, *Error) {
	l, err := c.overList(k)
	return c.picked(k, l), err
}

func checkEnd(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 1, 1, c.list)
	return c.picked(k, l), err
}

func checkGet(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	owner, err := c.value(k.args[0])
	if err != nil {
		return owner, err
	}
	key, err := c.value(k.args[1])
	if err != nil {
		return key, err
	}
	if key != String && c.usePart(k.args[0], partList) {
		owner = partList
	}
	if owner.base == baseList {
		return c.picked(k, owner), c.needIndex(&k.args[1], "a list index")
	}
	if owner = c.coerce(k.args[0], anyValue); !owner.mayBe(anyMap) {
		return owner, c.wrong(k.args[0], "`get` takes a list or a map, got %s", owner)
	}
	c.coerce(k.args[1], anyValue)
	return anyValue, nil
}

// checkSelection checks a function that takes a list and further arguments, and returns some of its elements.
func checkSelection(further ...Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		l, err := c.firstList(k, 1+len(further), 1+len(further), c.list)
		for i := 0; err == nil && i < len(further); i++ {
			err = c.typedArgument(k, 1+i, further[i])
		}
		if err != nil {
			return l, err
		}
		return c.selection(k, l), c.loop(k.node, 1)
	}
}

func checkMap(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 2, 2, c.list)
	if err != nil {
		return l, err
	}
	t, err := c.eachValue(k, l)
	return list(t), err
}

func checkReduce(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 2, 3, c.plainList)
	if err != nil {
		return l, err
	}
	last, err := c.eachValue(k, l)
	if err != nil {
		return last, err
	}
	start := l.element()
	if len(k.args) == 3 {
		if start, err = c.value(k.args[2]); err != nil {
			return start, err
		}
		start = c.coerce(k.args[2], last)
	}
	t, _ := commonType(start, last)
	return t, nil
}

func checkGroupBy(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 2, 2, c.plainList)
	if err == nil {
		_, err = c.eachValue(k, l)
	}
	return anyMap, err
}

// sortSteps is the cost of sorting, for each element.
const sortSteps = 4

func checkSortBy(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 2, 3, c.list)
	if err != nil {
		return l, err
	}
	key, err := c.eachValue(k, l)
	if err != nil {
		return l, err
	}
	return c.selection(k, l), c.sorting(k, key, 2)
}

func checkSort(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 1, 2, c.plainList)
	if err != nil {
		return l, err
	}
	return l, c.sorting(k, l.element(), 1)
}

// sorting checks what a call sorts by, and its optional argument for the order.
func (c *checker) sorting(k call, key Type, orderAt int) *Error {
	if !key.mayBeNumber() && key != String {
		return c.wrong(k.args[orderAt-1], "%s orders numbers or strings, got %s", quoted(k.name), key)
	}
	if orderAt < len(k.args) {
		if err := c.typedArgument(k, orderAt, String); err != nil {
			return err
		}
		if order, ok := k.args[orderAt].(*ast.StringNode); ok && order.Value != "asc" && order.Value != "desc" {
			return c.wrong(order, `the order of %s is %s; expected "asc" or "desc"`, quoted(k.name), quoted(order.Value))
		}
	}
	return c.loop(k.node, sortSteps)
}

func checkUniq(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 1, 1, c.plainList)
	if err != nil {
		return l, err
	}
	return l, c.loop(k.node, sortSteps)
}

func checkConcat(c *checker, k call) (Type, *Error) {
	all, err := c.firstList(k, 1, MaxNodes, c.plainList)
	for i := 1; err == nil && i < len(k.args); i++ {
		var next Type
		next, err = c.plainList(k, i)
		all, _ = commonType(all, next)
	}
	if err != nil {
		return all, err
	}
	return all, c.loop(k.node, 1)
}

func checkFlatten(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 1, 1, c.plainList)
	if err != nil {
		return l, err
	}
	return l, c.loop(k.node, 1)
}

func checkSum(c *checker, k call) (Type, *Error) {
	l, err := c.firstList(k, 1, 2, c.list)
	if err != nil {
		return l, err
	}
	t := l.element()
	if len(k.args) == 2 {
		t, err = c.each(k, l)
	} else {
		if c.usePart(k.args[0], Floats) {
			t = Float
		}
		err = c.loop(k.node, 1)
	}
	if err == nil && !t.mayBeNumber() {
		err = c.wrong(k.args[len(k.args)-1], "`sum` takes numbers, got %s", t)
	}
	if t == anyValue {
		return Float, err
	}
	return t, err
}

func checkAverage(c *checker, k call) (Type, *Error) {
	_, err := checkExtreme(c, k)
	return Float, err
}

// checkExtreme checks min and max: of a list, or of two numbers or lists or more.
func checkExtreme(c *checker, k call) (Type, *Error) {
	if len(k.args) == 1 {
		return Float, c.numbers(k)
	}
	if err := c.arity(k, 2, MaxNodes); err != nil {
		return Type{}, err
	}
	result := Int
	isNumeric := func(t Type) bool { return t.number() || t.base == baseList && t.element().mayBeNumber() }
	err := c.all(k, "numbers", isNumeric)
	for _, argument := range k.args {
		if c.types[argument] != Int {
			result = Float
		}
	}
	return result, err
}

// numbers checks a list of numbers.
func (c *checker) numbers(k call) *Error {
	l, err := c.list(k, 0)
	if err != nil {
		return err
	}
	if !c.usePart(k.args[0], Floats) && !l.element().mayBeNumber() {
		return c.wrong(k.args[0], "%s takes numbers, got %s", quoted(k.name), l)
	}
	return c.loop(k.node, 1)
}

func checkLen(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Type{}, err
	}
	err := c.all(k, "a list or a string", func(t Type) bool { return t == String || t.base == baseList || t == anyMap })
	c.usePart(k.args[0], sizedPart)
	return Int, err
}
