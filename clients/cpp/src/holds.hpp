// Interprets the replies to holds and to commands for a pattern.
#pragma once

#include "fields.hpp"

namespace callboard::detail {

// Describes the robots and brokers that did not confirm. The broker's reply is "ok" despite them.
inline std::string unconfirmed_part(const Json& result) {
  const Json& robots = field(result, "robots");
  std::size_t failed = 0;
  std::string problem;
  for (const Json& robot : robots) {
    if (field(robot, "ok") == true) continue;
    if (failed == 0) problem = string_field(field(robot, "error"), "message");
    failed++;
  }
  if (failed > 0) problem = std::format("{} of {} robots did not confirm; {}", failed, robots.size(), problem);
  std::string separator = failed > 0 ? "; unreachable brokers: " : "unreachable brokers: ";
  for (const Json& broker : field(result, "unreachable")) {
    problem += separator + (broker.is_string() ? broker.get<std::string>() : broker.dump());
    separator = ", ";
  }
  return problem;
}

inline bool takes_pattern(const Json& command) {
  const std::string name = string_field(command, "name");
  return name == "velocity" || name == "stop" || name == "hold" || name == "release" || name == "reset";
}

inline bool is_lock_out(const Json& command) { return field(command, "name") == "hold" && command.contains("reason"); }

}  // namespace callboard::detail
