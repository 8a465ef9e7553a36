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
  if (failed > 0) problem = std::to_string(failed) + " of " + std::to_string(robots.size()) + " robots did not confirm; " + problem;
  std::string separator = failed > 0 ? "; unreachable brokers: " : "unreachable brokers: ";
  for (const Json& broker : field(result, "unreachable")) {
    problem += separator + (broker.is_string() ? broker.get<std::string>() : broker.dump());
    separator = ", ";
  }
  return problem;
}

inline bool takes_pattern(const Json& command) {
  const std::string name = string_field(command, "name");
  return name == "stop" || name == "hold" || name == "release";
}

inline void warn_unless_locked_out(Json& result) {
  if (field(result, "locked_out") == true) return;
  const Json warning = "the hold is no lock-out, because a broker of an earlier release has ignored its reason; upgrade it";
  Json& warnings = result["warnings"];
  if (std::find(warnings.begin(), warnings.end(), warning) == warnings.end()) warnings.push_back(warning);
}

// Rewords the error of a broker that does not know holds or patterns.
inline Error explain_old_broker(const Json& command, const Error& error) {
  const auto starts_with = [&](const char* prefix) { return std::string(error.what()).rfind(prefix, 0) == 0; };
  const bool unknown = starts_with("unknown command \"hold\"") || starts_with("unknown command \"take\"") || starts_with("unknown command \"release\"");
  const bool about_one_robot = starts_with("no robot is named") || starts_with("the token does not allow commands to robot") || starts_with("the registry at broker");
  const bool has_pattern = takes_pattern(command) && string_field(command, "robot").find_first_of("*?[\\") != std::string::npos;
  const bool pattern_misread = has_pattern && about_one_robot && !command.contains("key");
  if (!unknown && !pattern_misread) return error;
  return {error.code(), "the broker is too old for hold, take, release and patterns, so nothing was done; upgrade it, or send stop to each robot"};
}

}  // namespace callboard::detail
