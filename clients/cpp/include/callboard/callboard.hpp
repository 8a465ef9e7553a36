// The C++23 client library for Callboard. It drives robots, and delivers each match of a condition once, in order.
//
//   callboard::Client client;
//   client.velocity("r0", {.forward = 0.3});
//   client.wait_until("laser.front < 0.5", {{"robot", "r0"}, {"timeout", 30}});
//   client.stop("r0");
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <generator>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace callboard {

using Json = nlohmann::json;
using Seconds = std::chrono::duration<double>;

namespace detail {
struct Message;
class Engine;
}  // namespace detail

// Error is a refusal by the broker or the library.
class Error : public std::runtime_error {
 public:
  Error(std::string code, const std::string& message, Json details = Json::object())
      : std::runtime_error(message), code_(std::move(code)), details_(std::move(details)) {}

  // A code of the protocol, or "bad_certificate", "closed", "lost", "old_broker", "overtaken" or "taken_over".
  const std::string& code() const { return code_; }
  // An object that may have the "position" in a condition, or the "result" of a partial failure.
  const Json& details() const { return details_; }

 private:
  std::string code_;
  Json details_;
};

struct Config {
  std::vector<std::string> brokers;  // default: CALLBOARD_URL, or ws://127.0.0.1:8800/ws
  std::string token;
  std::string ca_file;     // PEM certificates to trust instead of the system's
  std::string client;      // a durable ID; by default a random one, whose session ends with close
  bool anonymous = false;  // no ID, so notifications are lost while disconnected
  Json resume;             // the state() of an earlier client
  bool quiet = false;      // do not print failed connection attempts and warnings on standard error

  Seconds timeout{10};          // how long a call waits while no broker is connected; waits have their own
  Seconds connect_timeout{10};  // for one broker's handshake, and again for its welcome
  Seconds min_backoff{0.1};     // between rounds of connection attempts; doubles up to max_backoff
  Seconds max_backoff{5};
  Seconds ack_delay{0.08};                          // the longest wait for a full batch
  std::size_t ack_count = 64;                       // notifications per acknowledgement
  std::size_t queue_count = 65536;                  // events that can wait for next
  std::size_t queue_bytes = std::size_t{64} << 20;  // their total size
};

// Event is a notification, or a report about robots, subscriptions or the connection.
// It is cheap to copy. References that it returns last as long as any copy.
class Event {
 public:
  explicit Event(std::shared_ptr<const detail::Message> message) : message_(std::move(message)) {}

  // "notification", "gap", "blind", "robot", "goal", "interrupted", "failure", "fault",
  // "attached", "detached", "stayed" or "resubscribed".
  const std::string& type() const;
  bool is_notification() const { return type() == "notification"; }
  bool is_gap() const { return type() == "gap"; }
  bool is_blind() const { return type() == "blind"; }
  // Reports whether a condition holds: that of any subscription, or of the given one.
  // A change to false is a notification, but not a match.
  bool is_match() const;
  bool is_match(const std::string& subscription) const;

  const std::string& robot() const;  // empty if the event names none
  double time() const;               // of the reading, in s; NaN if there is none
  std::uint64_t trial() const;       // counts the resets of the robot's world; 0 until the first
  // The reading, and a subscription's selected values. Each is null if absent.
  const Json& reading() const;
  const Json& values(const std::string& subscription) const;
  // The values of the first subscription, which suits a match of wait_until or watch.
  const Json& values() const;
  // All fields, by their names in the protocol. NaN and infinity are null.
  const Json& json() const;

 private:
  std::shared_ptr<const detail::Message> message_;
};

// Reply is the answer to a call that does not wait.
class Reply {
 public:
  explicit Reply(std::shared_future<Json> outcome) : outcome_(std::move(outcome)) {}

  // Reports whether get would return at once.
  bool ready() const;
  // Waits for the result, or throws Error.
  Json get() const;

 private:
  std::shared_future<Json> outcome_;
};

// Subscription is the broker's answer to subscribe or update.
struct Subscription {
  std::string id;
  std::vector<std::string> sources;
  std::uint64_t robots = 0;  // how many it covers now
  std::string warning;       // a likely mistake, or empty
};

// Velocity is the speed of a robot's base.
struct Velocity {
  double forward = 0;   // m/s
  double turn = 0;      // rad/s, positive to the left
  double sideways = 0;  // m/s, positive to the left; most bases cannot
  Seconds duration{0};  // of the robot's time, after which it stops; 0 is no limit
  bool detach = false;  // the velocity continues after the program has ended
};

// Client keeps a session on a thread of its own, so the program may block elsewhere.
// Any thread may call it, but only one may take events. Calls wait for their answer and
// throw Error. Options are objects with the protocol's field names.
class Client {
 public:
  // Starts to connect, and returns at once.
  explicit Client(Config config = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Returns the value of an expression in the robot's latest whole step. It overtakes waiting
  // notifications, and throws "blind" instead of returning an outdated value.
  Json read(const std::string& robot, const std::string& expression);
  // Like read, for a map of names to expressions. Returns an object, whose values are from one step.
  Json read_all(const std::string& robot, const std::map<std::string, std::string>& expressions);
  // Returns the first match of a condition, at once if it already holds. Options: robot, timeout (seconds of
  // the robot's time), allow_blind, and those of subscribe but id. It never hides a fault, but throws
  // "blind", "interrupted", "lost", "timeout" or "ended".
  Event wait_until(const std::string& condition, const Json& options = {});
  // Yields each match, with the options and errors of wait_until. It ends at the timeout, with the run, or when
  // the generator is destroyed, which must happen before the client is.
  [[nodiscard]] std::generator<Event> watch(const std::string& condition, const Json& options = {});
  // Waits for that much of a robot's time. Without a robot, the first to reach the time ends it.
  void sleep(Seconds duration, const std::string& robot = "");

  // Options: id, robots, devices, trigger, min_interval, for, select, keep, initial, messages.
  Subscription subscribe(const std::string& condition, const Json& options = {});
  // Changes the condition or options, without losing a notification.
  Subscription update(const std::string& id, const Json& changes);
  // Ends a subscription. Notifications that have arrived stay in the queue.
  void unsubscribe(const std::string& id);

  // Marks the previous event as handled, and returns the next. Returns nothing after close
  // or the timeout. If the client has failed for good, it throws after the last event.
  std::optional<Event> next();
  std::optional<Event> next(Seconds timeout);
  // Marks the last event as handled now, for example before state or close.
  void mark_handled();

  // Returns the command's result. Options: interface, index, ttl, key, detach, untimed, reason, label.
  // A velocity ends with the client, unless it has detach. With untimed, its duration counts real time.
  // A command for a pattern throws unless every robot has confirmed it.
  Json command(const std::string& robot, const std::string& name, const Json& args = {}, const Json& options = {});
  // Like command, but does not wait.
  [[nodiscard]] Reply start_command(const std::string& robot, const std::string& name, const Json& args = {}, const Json& options = {});
  // Ends every motion and goal of a robot, or of all that match a pattern.
  Json stop(const std::string& robot) { return command(robot, "stop"); }
  // Returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.
  Json reset(const std::string& robot) { return command(robot, "reset"); }
  // Drives a robot, or all that match a pattern, until the next command or the client's end:
  // velocity("r0", {.forward = 0.3, .turn = 0.1}). It does not wait for the duration.
  Json velocity(const std::string& robot, const Velocity& velocity);
  // The same with positional speeds. Note that sideways precedes turn.
  Json velocity(const std::string& robot, double forward, double sideways, double turn, Seconds duration) {
    return command(robot, "velocity", {forward, sideways, turn, duration.count()});
  }

  // Options: interface (default "custom"), index, time, world, confirm (default true).
  void publish(const std::string& robot, const Json& reading, const Json& options = {});
  // Like publish, but waits only for room among the unanswered readings.
  [[nodiscard]] Reply start_publish(const std::string& robot, const Json& reading, const Json& options = {});

  // Lists "robots", "brokers" or "subscriptions".
  Json list(const std::string& what);
  // Returns an object with the list as "items", and in "unlisted" the brokers that did not answer in time.
  Json list_partial(const std::string& what);
  // Hands the session over to another broker.
  void move(const std::string& url);
  // Returns the value for Config::resume. It covers only the handled events.
  Json state() const;
  // Stops the client's velocities, disconnects within a second, and then ends the calls that wait.
  // The destructor also does this.
  void close();
  // Makes Ctrl-C close this client, and then end the process as it would have. It replaces the
  // process's handler for SIGINT, so call it for only one client.
  void exit_on_interrupt();

 private:
  std::unique_ptr<detail::Engine> engine_;
};

}  // namespace callboard
