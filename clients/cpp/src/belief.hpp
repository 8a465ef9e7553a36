#pragma once

#include <map>
#include <set>

#include "message.hpp"

namespace callboard::detail {

// Received events go into hello, so that none comes twice. Handled events go into the saved
// state, because the queue ends with the program.
enum Stage : std::uint8_t { received, handled };

// Belief sums up the events at one stage. Events have serial numbers, so that one that is
// still queued cannot affect a later subscription or session.
class Belief {
 public:
  void restore(const Json& state) {
    for (const Json& name : field(state, "away")) away_.insert(name.get<std::string>());
    see(field(state, "seen"));
    const Json& belief = field(state, "belief");
    for (const auto& robot : field(belief, "robots").items()) sources_[robot.key()] = robot.value().get<std::string>();
    for (const Json& subscription : field(state, "subscriptions")) track(string_field(subscription, "id"), 0);
    for (const Json& entry : field(belief, "states")) states_[string_field(entry, "id")].by_robot[string_field(entry, "robot")] = entry;
  }

  void record(const Message& event, std::uint64_t serial) {
    if (event.robot.empty()) return;
    if (serial >= robots_since_) record_robot(event);
    for (const Match& match : event.matches) {
      if (!match.state) continue;
      const auto states = states_.find(match.id);
      if (states == states_.end() || serial < states->second.since) continue;
      Json& entry = states->second.by_robot[event.robot];
      entry = {{"id", match.id}, {"robot", event.robot}, {"state", *match.state}};
      if (!*match.state) continue;
      entry["interface"] = event.interface_name;
      entry["index"] = event.index;
      if (std::isfinite(event.time)) entry["time"] = event.time;
    }
  }

  void see(const Json& versions) {
    if (versions.is_object()) seen_.update(versions);
  }

  void track(const std::string& id, std::uint64_t serial) { states_[id] = {serial, {}}; }

  void forget(const std::string& id, std::uint64_t serial) {
    states_.erase(id);
    if (states_.empty()) reset(serial);
  }

  void reset(std::uint64_t serial) {
    for (auto& [id, states] : states_) states = {serial, {}};
    sources_.clear();
    away_.clear();
    robots_since_ = serial;
  }

  // Returns the fields away, seen and belief, for the subscriptions that will resume.
  Json describe(const Json& subscriptions) const {
    Json belief = Json::object();
    for (const auto& [robot, source] : sources_) belief["robots"][robot] = source;
    for (const Json& subscription : subscriptions) {
      for (const auto& [robot, entry] : states_.at(string_field(subscription, "id")).by_robot) belief["states"].push_back(entry);
    }
    return {{"away", away_}, {"seen", seen_}, {"belief", belief}};
  }

 private:
  struct States {
    std::uint64_t since = 0;
    std::map<std::string, Json> by_robot;
  };

  void record_robot(const Message& event) {
    if (!event.source.empty() && event.source != "~corrections.1") sources_[event.robot] = event.source;
    if (event.type != "robot") return;
    const std::string device = string_field(event.json(), "device");
    const std::string name = device.empty() ? event.robot : event.robot + " " + device;
    const std::string state = string_field(event.json(), "state");
    if (state == "away") away_.insert(name);
    if (state == "up") away_.erase(name);
  }

  std::map<std::string, std::string> sources_;  // by robot
  std::map<std::string, States> states_;        // by subscription
  std::set<std::string> away_;
  Json seen_ = Json::object();
  std::uint64_t robots_since_ = 0;
};

}  // namespace callboard::detail
