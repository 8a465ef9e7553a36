// Drives r1 with roslib's action clients: node navigation.mjs MODULES ADDRESS.
// The robot starts at 0, 2 on the map, with its odometry at 0, 0.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const [modules, address] = process.argv.slice(2)
const lib1 = createRequire(join(modules, 'node_modules', 'x.js'))('roslib1')
const lib2 = await import(pathToFileURL(join(modules, 'node_modules/roslib2/dist/RosLib.js')).href)
const url = `ws://${address}/rosbridge`
setTimeout(() => assert.fail('timed out'), 60000)

/** @param {number} x */
const target = (x, frame = '/map') => ({ header: { frame_id: frame }, pose: { position: { x, y: 2 }, orientation: { w: 1 } } })
/** @param {{once: Function}} emitter @param {string} name */
const event = (emitter, name) => new Promise(done => emitter.once(name, done))
/** @param {number} got @param {number} want */
const near = (got, want) => assert.ok(Math.abs(got - want) < 0.1, `got ${got}, want ${want}`)

for (const [lib, x] of [[lib1, 0.4], [lib2, 0.8]]) {
  const ros = new lib.Ros({ url })
  await event(ros, 'connection')
  assert.deepEqual(await new Promise(done => ros.getActionServers(done)), ['/r0/move_base', '/r1/move_base'])
  const actionClient = new lib.ActionClient({ ros, serverName: '/r1/move_base', actionName: 'move_base_msgs/MoveBaseAction' })
  const goal = new lib.Goal({ actionClient, goalMessage: { target_pose: target(x) } })
  goal.send()
  near((await event(goal, 'feedback')).base_position.pose.position.y, 2)
  await event(goal, 'result')
  assert.equal(goal.status.status, 3, goal.status.text)
  const pose = await new Promise(done => new lib.Topic({ ros, name: '/r1/robot_pose', messageType: 'geometry_msgs/Pose' }).subscribe(done))
  near(pose.position.x, x)
  near(pose.position.y, 2)

  const canceled = new lib.Goal({ actionClient, goalMessage: { target_pose: target(2.5) } })
  canceled.send()
  canceled.cancel()
  await event(canceled, 'result')
  assert.equal(canceled.status.status, 2, canceled.status.text)
  ros.close()
}

console.error = assert.fail // ROS2TFClient reports failed goals there
const ros = new lib2.Ros({ url })
await event(ros, 'connection')
const action = new lib2.Action({ ros, name: '/robot_1/navigate_to_pose', actionType: 'nav2_msgs/action/NavigateToPose' })
const result = await new Promise(done => action.sendGoal({ pose: target(1.2) }, done, undefined, assert.fail))
assert.equal(result.error_code, 0)

const tf = new lib2.ROS2TFClient({ ros, fixedFrame: 'map' })
near((await new Promise(done => tf.subscribe('r1/base_link', done))).translation.x, 1.2)
near((await new Promise(done => tf.subscribe('r1/odom', done))).translation.y, 2)
tf.dispose()

assert.match(await new Promise(done => {
  const id = action.sendGoal({ pose: target(-100) }, assert.fail, feedback => {
    near(feedback.distance_remaining, 100 + feedback.current_pose.pose.position.x)
    assert.equal(typeof feedback.navigation_time.nanosec, 'number')
    action.cancelGoal(id)
  }, done)
}), /Action was canceled/)
assert.match(await new Promise(done => action.sendGoal({ pose: target(0, 'moon') }, assert.fail, assert.fail, done)), /aborted.*moon/)
const missing = new lib2.Action({ ros, name: '/dock', actionType: 'a/Dock' })
assert.match(await new Promise(done => missing.sendGoal({}, assert.fail, assert.fail, done)), /does not exist/)
console.log('done')
process.exit(0)
