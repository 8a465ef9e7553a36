#pragma once

#include <cstdio>
#include <map>

#include "halts.hpp"
#include "link.hpp"

namespace callboard::detail {

// Lease keeps the client's velocities running.
class Lease {
 public:
  Lease(Link& link, std::string name, bool quiet) : link_(link), name_(std::move(name)), quiet_(quiet) {}

  const std::string& name() const { return name_; }

  void greet(Json& hello) const {
    hello["lease"] = name_;
    if (is_needed()) hello["driving"] = driving_;
  }

  // Starts the renewals at the first velocity that needs them.
  void note_sent(const Json& message) {
    if (is_needed() || field(message, "name") != "velocity" || field(message, "detach") == true || is_halt(message)) return;
    driving_ = Json::array();
    due_at_ = link_.now + renew_interval;
  }

  void receive_driving(const Json& message) {
    const Json& robots = field(message, "robots");
    if (is_needed()) driving_ = robots.is_null() ? Json::array() : robots;
  }

  // Reports that the program is still there.
  void renew() {
    if (!is_needed() || !link_.attached) return;
    link_.send(link_.clock.date({{"op", "renew"}}, link_.now));
    due_at_ = link_.now + renew_interval;
  }

  void tick() {
    if (link_.now >= due_at_) renew();
  }

  // Shortens a wait for the next attempt to connect, while that can keep a robot driving.
  double limit_backoff(double seconds) const {
    const bool is_at_stake = !driving_.empty() && link_.now < link_.detached_at + term;
    return is_at_stake ? std::min(seconds, longest_backoff) : seconds;
  }

  // Stops the client's velocities.
  void end() {
    if (is_needed() && link_.greeted) link_.send({{"op", "renew"}, {"end", true}});
    driving_ = nullptr;
  }

  void warn_of_interruption(const Json& message) { warn(string_field(message, "robot"), "was interrupted", string_field(message, "reason")); }

  // Logs the warnings about a velocity, whose result few programs read.
  void warn_of_result(const Json& command, const Json& result) {
    if (field(command, "name") != "velocity") return;
    for (const Json& warning : field(result, "warnings")) {
      if (warning.is_string()) warn(string_field(command, "robot"), "may have no effect", warning.get<std::string>());
    }
  }

 private:
  static constexpr double renew_interval = 0.5;    // s
  static constexpr double term = 3.3;              // s for which a broker keeps a lease
  static constexpr double longest_backoff = 0.25;  // s, while a reconnect can save the lease
  static constexpr double warn_interval = 10;      // s, for each robot

  bool is_needed() const { return !driving_.is_null(); }

  void warn(const std::string& robot, const char* problem, const std::string& reason) {
    const std::string subject = "the velocity of robot \"" + robot + "\" " + problem;
    double& warned_at = warned_at_.try_emplace(subject, -forever).first->second;
    if (quiet_ || link_.now - warned_at < warn_interval) return;
    warned_at = link_.now;
    std::fprintf(stderr, "callboard: %s: %s\n", subject.c_str(), reason.c_str());
  }

  Link& link_;
  std::string name_;
  bool quiet_;
  Json driving_;  // as the broker has last reported; null until a velocity needs the lease
  double due_at_ = 0;
  std::map<std::string, double> warned_at_;  // by robot and problem
};

}  // namespace callboard::detail
