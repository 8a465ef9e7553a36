#pragma once

#include "fields.hpp"

namespace callboard::detail {

// BrokerClock gives a lower bound on the clock of one connection, in s.
class BrokerClock {
 public:
  bool known() const { return reading_ > 0; }
  double at(double local) const { return reading_ + (local - read_at_) - std::abs(local - read_at_) * max_drift; }

  // Adds the connection's time for a local one.
  Json date(Json message, double issued) const {
    if (known()) message["issued"] = at(issued);
    return message;
  }

  // Keeps the reading, unless a recent one was delayed less.
  void observe(double reading, double now) {
    const bool better = !known() || now - read_at_ > max_age || reading > at(now);
    if (reading <= 0 || !better) return;
    reading_ = reading;
    read_at_ = now;
  }

 private:
  static constexpr double max_drift = 200e-6;
  static constexpr double max_age = 30;
  double reading_ = 0;
  double read_at_ = 0;
};

// Link is all that the parts of a session know about the connection and the time. Times are monotonic, in s.
struct Link {
  double now = 0;
  bool greeted = false;   // hello was sent
  bool attached = false;  // and welcome has arrived
  BrokerClock clock;
  double detached_at = 0;
  double timeout = 0;
  std::string last_failure = "no broker has answered";
  std::vector<std::string> outbox;
  std::size_t unwritten = 0;  // bytes in the outbox and the socket

  void send(const Json& message) { send_text(message.dump()); }

  void send_text(std::string text) {
    unwritten += text.size();
    outbox.push_back(std::move(text));
  }

  bool timed_out(double issued) const { return !attached && now > std::max(issued, detached_at) + timeout; }

  Error unreachable(const std::string& consequence) const {
    return {"unavailable", "no broker is connected (" + last_failure + "); " + consequence};
  }
};

}  // namespace callboard::detail
