#pragma once

#include <cstdio>
#include <set>

#include "fields.hpp"

namespace callboard::detail {

// Warnings prints each of the warnings in a broker's results once.
class Warnings {
 public:
  explicit Warnings(bool quiet) : quiet_(quiet) {}

  void print_new(const Json& result) {
    if (printed_.size() >= max_remembered) printed_.clear();
    for (const Json& warning : field(result, "warnings")) {
      if (quiet_ || !warning.is_string()) continue;
      const auto [text, is_new] = printed_.insert(warning.get<std::string>());
      if (is_new) std::fprintf(stderr, "callboard: %s\n", text->c_str());
    }
  }

 private:
  static constexpr std::size_t max_remembered = 1024;

  bool quiet_;
  std::set<std::string> printed_;
};

// Lateness prints a warning at the first notification that the program takes late.
class Lateness {
 public:
  explicit Lateness(bool quiet) : quiet_(quiet) {}

  void note(double waited) {
    if (quiet_ || waited <= max_lateness) return;
    quiet_ = true;
    std::fprintf(stderr, "callboard: this program is too slow, and acts on a notification that has waited %.1f s; "
                         "call read for the present value, or pass the option {\"keep\", \"latest\"}\n", waited);
  }

 private:
  static constexpr double max_lateness = 1;  // s

  bool quiet_;
};

}  // namespace callboard::detail
