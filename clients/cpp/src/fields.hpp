// Reads and checks the fields of JSON objects.
#pragma once

#include <algorithm>
#include <cmath>
#include <format>
#include <limits>
#include <string_view>

#include <callboard/callboard.hpp>

namespace callboard::detail {

constexpr double forever = std::numeric_limits<double>::infinity();
constexpr double max_counter = 9007199254740991;  // 2^53 - 1

inline const Json& null_json() {
  static const Json null;
  return null;
}

// Returns null for an absent field. A loop over null is empty.
inline const Json& field(const Json& object, std::string_view name) {
  const auto found = object.find(name);
  return found == object.end() ? null_json() : *found;
}

inline std::string string_field(const Json& object, std::string_view name) {
  const Json& value = field(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

inline double number_field(const Json& object, std::string_view name, double absent = 0) {
  const Json& value = field(object, name);
  return value.is_number() ? value.get<double>() : absent;
}

using Predicate = bool (*)(const Json&);

inline bool is_string(const Json& value) { return value.is_string(); }
inline bool is_name(const Json& value) { return value.is_string() && !value.get_ref<const std::string&>().empty(); }
inline bool is_boolean(const Json& value) { return value.is_boolean(); }
inline bool is_object(const Json& value) { return value.is_object(); }
inline bool is_finite(const Json& value) { return value.is_number() && std::isfinite(value.get<double>()); }
inline bool is_seconds(const Json& value) { return is_finite(value) && value.get<double>() >= 0; }
inline bool is_counter(const Json& value) { return is_seconds(value) && value <= max_counter && value == std::floor(value.get<double>()); }
inline bool is_positive(const Json& value) { return is_counter(value) && value > 0; }
inline bool is_attachment(const Json& value) { return is_counter(value) && value < max_counter; }
inline bool is_index(const Json& value) { return is_counter(value) && value <= 65535; }

inline std::uint64_t counter_field(const Json& object, std::string_view name) {
  const Json& value = field(object, name);
  return is_counter(value) ? value.get<std::uint64_t>() : 0;
}

template <Predicate accepts>
bool is_list(const Json& value) {
  return value.is_array() && std::ranges::all_of(value, accepts);
}

template <Predicate accepts>
bool is_map(const Json& value) {
  return value.is_object() && std::ranges::all_of(value, accepts);
}

enum Presence : std::uint8_t { may_be_absent, required };

struct FieldRule {
  const char* name;
  Predicate accepts;
  Presence presence = may_be_absent;
};

// Returns the name of the first field that breaks its rule, or "".
inline std::string invalid_field(const Json& object, std::initializer_list<FieldRule> rules) {
  for (const FieldRule& rule : rules) {
    const Json& value = field(object, rule.name);
    const bool valid = value.is_null() ? rule.presence == may_be_absent : rule.accepts(value);
    if (!valid) return rule.name;
  }
  return "";
}

inline bool has_shape(const Json& value, std::initializer_list<FieldRule> rules) {
  return value.is_object() && invalid_field(value, rules).empty();
}

inline Error broker_error(const Json& fields) {
  const std::string code = string_field(fields, "code");
  const std::string message = string_field(fields, "message");
  return {code.empty() ? "unavailable" : code, message.empty() ? "the broker gave no reason" : message, fields.is_object() ? fields : Json::object()};
}

// Answer settles a Reply. Only the first outcome counts. An error travels as data, because
// ThreadSanitizer cannot see how libstdc++ shares an exception between threads.
class Answer {
 public:
  Reply reply() { return Reply(promise_.get_future()); }

  void resolve(Json value) {
    if (!settled_) promise_.set_value({{"result", std::move(value)}});
    settled_ = true;
  }

  void reject(const Error& error) {
    if (!settled_) promise_.set_value({{"code", error.code()}, {"message", error.what()}, {"details", error.details()}});
    settled_ = true;
  }

 private:
  std::promise<Json> promise_;
  bool settled_ = false;
};

}  // namespace callboard::detail
