// Decides which commands bypass the queue, and which queued ones they cancel.
#pragma once

#include <fnmatch.h>

#include "holds.hpp"

namespace callboard::detail {

// Reports whether a message is a stop, a hold or a velocity of 0.
inline bool is_halt(const Json& message) {
  const std::string name = string_field(message, "name");
  if (name != "velocity") return name == "stop" || name == "hold";
  const Json& args = field(message, "args");
  for (std::size_t i = 0; i < args.size() && i < 3; i++) {
    if (args[i] != 0) return false;
  }
  const std::string interface_name = string_field(message, "interface");
  return !args.empty() && (interface_name.empty() || interface_name == "position2d");
}

inline bool has_pattern(const Json& command) {
  return takes_pattern(command) && string_field(command, "robot").find_first_of("*?[\\") != std::string::npos;
}

// Reports whether a command's name or pattern selects a robot.
inline bool selects(const Json& command, const std::string& robot) {
  const std::string name = string_field(command, "robot");
  if (!has_pattern(command)) return name == robot;
  std::string pattern;
  for (const char c : name) {
    const bool opens_class = !pattern.empty() && pattern.back() == '[';
    if (opens_class && c == '!') pattern += '\\';  // only ^ negates at the broker, and only ! in POSIX
    pattern += opens_class && c == '^' ? '!' : c;
  }
  return fnmatch(pattern.c_str(), robot.c_str(), FNM_PATHNAME) == 0;
}

// Reports whether a queued message would undo a halt that overtakes it.
inline bool cancels(const Json& halt, const Json& queued) {
  const std::string name = string_field(queued, "name");
  const bool moves = name == "velocity" || name == "extend" || name == "goto" || name == "goal";
  const bool is_other_device = halt.contains("index") && queued.contains("index") && field(halt, "index") != field(queued, "index");
  const bool undoes = field(halt, "name") == "hold" ? moves || name == "release" || name == "take" : moves && !is_other_device;
  if (!undoes || is_halt(queued)) return false;
  if (has_pattern(queued)) return has_pattern(halt) || selects(queued, string_field(halt, "robot"));  // two patterns may share a robot
  return selects(halt, string_field(queued, "robot"));
}

}  // namespace callboard::detail
