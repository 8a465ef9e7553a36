"""The help texts of the calls that both clients have."""

from typing import Any


class Calls:
    """Each client overrides these methods with its own signatures. help() and editors show the inherited text."""

    def close(self, *args: Any, **options: Any) -> Any:
        """Closes the client: its velocities stop, what was handled is acknowledged, and the subscriptions of a random id end."""

    def state(self, *args: Any, **options: Any) -> Any:
        """Returns what a later program needs to go on from here."""

    def blind(self, *args: Any, **options: Any) -> Any:
        """Returns the robots for which a subscription lacks an input, as the broker last reported them."""

    def velocity(self, *args: Any, **options: Any) -> Any:
        """Drives a robot, in m/s and rad/s. A positive turn is to the left.

        The velocity lasts until another replaces it, for duration seconds of the robot's
        time, or until the client closes or hangs for 3 s. With detach it outlasts the
        client. If rules reduced it, the result is {"limited_by": [names]}.
        For a pattern, it raises unless every robot has confirmed.
        """

    def stop(self, *args: Any, **options: Any) -> Any:
        """Stops a robot, or all that match a pattern. Raises unless every robot has confirmed."""

    def read(self, *args: Any, **options: Any) -> Any:
        """Returns the present value of an expression, such as "laser.front".

        A map of names to expressions gives a map of values, all from one step. It never
        returns an outdated value: it raises CallboardError (blind), with the cause.
        """

    def wait_until(self, *args: Any, **options: Any) -> Any:
        """Returns the first match of a condition, at once if it already holds.

        It takes the options of subscribe, and robot for a single one. timeout is in seconds
        of the robot's time; the default is no limit. It raises CallboardError with the code:

        - blind, if an input is missing for a robot that the call names or the program
          drives. Other blind robots are logged, as are all with allow_blind.
        - interrupted, if the program's velocity for one of its robots has ended early.
        - lost, if a match may be missing.
        - timeout, or ended at the end of `callboard run`.
        """

    def watch(self, *args: Any, **options: Any) -> Any:
        """Returns an iterator over the matches of a condition. Leaving the loop ends its subscription.

        It has the options and errors of wait_until, but ends without an error at its
        timeout, or at the end of `callboard run`. If the loop's body is slower than the
        matches, pass keep="latest" to skip old ones.
        """

    def sleep(self, *args: Any, **options: Any) -> Any:
        """Waits for that much of a robot's time. With several robots, by default all, the first to reach it ends the wait.

        It raises CallboardError (interrupted) if the program's velocity for one of them
        ends early, and (ended) at the end of `callboard run`.
        """

    def subscribe(self, *args: Any, **options: Any) -> Any:
        """Asks for notifications and returns when the subscription is in force, or raises the broker's error.

        robots and devices are names or patterns, all by default. trigger is
        "every" matching reading (the default), "rising" or "change". min_interval
        and for_ are seconds of the readings' time. select maps names to
        expressions, which are sent instead of the reading. keep is "all" (the
        default), or "latest": of what waits only the newest per robot and device.
        initial also tests the latest readings at once, as "change" always does.
        messages sends the original Player messages instead of the reading.
        The subscription goes on over lost connections. Repeating an identical call
        changes nothing.
        """

    def update(self, *args: Any, **options: Any) -> Any:
        """Changes a subscription. Nothing is missed, nothing comes twice; after an error all is as it was."""

    def unsubscribe(self, *args: Any, **options: Any) -> Any:
        """Ends a subscription. What is still on its way may come until then."""

    def command(self, *args: Any, **options: Any) -> Any:
        """Sends a command to a robot, once attached, and returns its result.

        It is never sent twice: a connection that is lost before the answer is an
        error (lost). ttl is how many seconds it may wait for the robot. With a key,
        a lasting name that is unique for this client, it is carried out once,
        whatever becomes of connections and brokers meanwhile.

        A velocity ends when the client closes, or its event loop is blocked for 3 s. With
        detach it continues. Its duration, the fourth argument, counts the robot's time.
        With untimed it counts real time, as a joystick needs.

        A reason makes a hold a lock-out. A label marks a hold, and a release with a
        label ends only the holds that have it.

        A velocity that rules reduced returns {"limited_by": [names]}. A velocity or stop
        for a pattern returns each robot's outcome in "robots", even if some have failed.
        """

    def hold(self, *args: Any, **options: Any) -> Any:
        """Stops a robot, or all that match a pattern, until release. Raises unless every robot and broker has confirmed.

        A reason makes it a lock-out: it refuses take, and a release must name the robot or
        repeat the pattern. Raises unless the broker confirms the lock-out.
        """

    def take(self, *args: Any, **options: Any) -> Any:
        """Holds one robot, but lets the current connection drive it. It becomes a plain hold when that connection ends."""

    def release(self, *args: Any, **options: Any) -> Any:
        """Ends the holds of a robot, or of all that match a pattern. It starts no motion.

        For a name, the result lists those holds in "released". For a pattern, each of its
        "robots" does, and "ended" lists the standing holds that have ended.
        """

    def reset(self, *args: Any, **options: Any) -> Any:
        """Returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.

        Raises unless every robot and broker has confirmed.
        """

    def publish(self, *args: Any, **options: Any) -> Any:
        """Sends a reading, and returns once the broker has tested it.

        It is resent after a reconnect or move, and tested once. If the call is cancelled,
        it may still be published. With confirm=False it is sent at most once: the call
        waits only for a connection that is not congested, and a rejection arrives as a
        Failure event.

        interface is custom, laser, sonar, position or power. time defaults to that of the
        robot's latest Player reading, else the broker's clock. NaN and inf are sent as
        null. -inf is an error. world places a new robot; it defaults to the only world, if
        there is just one.
        """

    def start_publish(self, *args: Any, **options: Any) -> Any:
        """Like publish, but returns a future once the reading is queued. It waits while 256 readings or 4 MiB are unanswered."""

    def request(self, *args: Any, **options: Any) -> Any:
        """Has a program that serves the queue do a task, and returns its answer.

        It lasts over lost connections, roams and brokers that are killed. An error's
        code says how the task has ended otherwise: failed (the server's own error),
        expired, cancelled, unavailable, overloaded. If the call is cancelled, so is
        the task.

        ttl is how many seconds it may wait and take (10 if left out). key is its
        lasting name, unique for this client: the same key again, also of a later
        program with the same client id, is the same task. accepted is called when it
        is stored, with how many are before it, progress with what the server tells of
        how it comes on. The blocking client calls both in the caller's thread, where they
        may call the client.
        """

    def list(self, *args: Any, **options: Any) -> Any:
        """Returns what the broker knows of "robots", "brokers" or "subscriptions"."""

    def list_partial(self, *args: Any, **options: Any) -> Any:
        """Like list, and also returns the brokers whose part is missing because they did not answer in time."""

    def move(self, *args: Any, **options: Any) -> Any:
        """Hands over to another broker, and returns when that has taken the client. Another move replaces it (overtaken)."""
