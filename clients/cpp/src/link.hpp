#pragma once

#include "fields.hpp"

namespace callboard::detail {

// Link is all that the parts of a session know about the connection and the time. Times are monotonic, in s.
struct Link {
  double now = 0;
  bool greeted = false;   // hello was sent
  bool attached = false;  // and welcome has arrived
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
