package callboard

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"callboard/subscribe/protocol"
)

// readName is the name under which Read selects its expression.
const readName = "value"

// Read returns the value of an expression in the robot's latest whole step:
//
//	x, err := c.Read[float64](ctx, "r0", "position.x")
//
// T is float64, bool, string, []float64, any, or another type that JSON can fill. A float64 that is not
// finite is NaN. Read overtakes waiting notifications, and never returns an outdated value: it fails
// with an [*Error] whose code is "blind". It refuses expressions that need history, such as prev.
func (c *Client) Read[T any](ctx context.Context, robot, expression string) (T, error) {
	values, err := c.ReadAll[T](ctx, robot, map[string]string{readName: expression})
	return values[readName], err
}

// ReadAll is [Client.Read] for a map of names to expressions. All values are from one step.
//
//	pose, err := c.ReadAll[float64](ctx, "r0", map[string]string{"x": "position.x", "y": "position.y"})
func (c *Client) ReadAll[T any](ctx context.Context, robot string, expressions map[string]string) (map[string]T, error) {
	texts, err := c.readTexts(ctx, robot, expressions)
	if err != nil {
		return nil, err
	}
	values := make(map[string]T, len(expressions))
	for name, expression := range expressions {
		if values[name], err = decodeValue[T](texts[name]); err != nil {
			return nil, fmt.Errorf("callboard: reading %s: %w", expression, err)
		}
	}
	return values, nil
}

// readTexts returns the values of expressions in JSON.
func (c *Client) readTexts(ctx context.Context, robot string, expressions map[string]string) (map[string]json.RawMessage, error) {
	request := protocol.Read{Op: protocol.OpRead, ID: requestPrefix, Robot: robot, Select: expressions}
	if err := invalidOption(request.Validate()); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	q, err := c.startInquiry(func(id string, _ uint64) any {
		request.ID = id
		return request
	})
	if err != nil {
		return nil, err
	}
	text, err := c.awaitInquiry(ctx, q, time.Time{})
	if err != nil {
		return nil, err
	}
	result, err := decodeResult[protocol.ReadResult](text)
	if err != nil {
		return nil, err
	}
	c.readWarnings.add(c.log, result.Warnings)
	return decodeResult[map[string]json.RawMessage](result.Values)
}

// decodeValue turns null into NaN where T holds float64, because 0 would look like a measurement.
func decodeValue[T any](text json.RawMessage) (value T, err error) {
	var into any = &value
	switch v := into.(type) {
	case *float64:
		*v = math.NaN()
	case *[]float64:
		into = (*Floats)(v)
	}
	if json.Unmarshal(text, into) != nil {
		return value, fmt.Errorf("the value %.40q is not of type %T", text, value)
	}
	return value, nil
}
