// Checks the arguments of calls, so that a mistake is an error before anything is sent.
#pragma once

#include <vector>

#include "fields.hpp"

namespace callboard::detail {

struct OptionRule {
  const char* name;
  Predicate accepts;
  const char* expected;
};

// Returns a message's text, unless the broker would close the connection for it.
inline std::string encode_checked(const Json& message) {
  constexpr std::size_t limit = (1 << 20) - 256;  // leaves room for an ID and an issue time
  std::string text;
  try {
    text = message.dump();
  } catch (const Json::type_error&) {
    throw Error("bad_message", "a string is not valid UTF-8");
  }
  if (text.size() > limit) throw Error("bad_message", std::format("the message is {} bytes, the limit is {}", text.size(), limit));
  return text;
}

inline Error wrong_value(const std::string& name, const Json& value, const std::string& expected) {
  return {"bad_message", name + " is " + value.dump(-1, ' ', true, Json::error_handler_t::replace).substr(0, 60) + "; expected " + expected};
}

inline Json checked_options(const Json& options, const std::vector<OptionRule>& rules) {
  if (options.is_null()) return Json::object();
  if (!options.is_object()) throw wrong_value("options", options, R"(an object, as in {{"name", value}})");
  for (const auto& option : options.items()) {
    const auto rule = std::ranges::find_if(rules, [&](const OptionRule& known) { return option.key() == known.name; });
    if (rule == rules.end()) {
      std::string message = "unknown option \"" + option.key() + "\"; expected one of:";
      for (const OptionRule& known : rules) message.append(" ").append(known.name);
      throw Error("bad_message", message);
    }
    if (!rule->accepts(option.value())) throw wrong_value(option.key(), option.value(), rule->expected);
  }
  return options;
}

inline bool is_subscription_id(const Json& value) { return is_name(value) && value.get<std::string>()[0] != '~' && value.get<std::string>().size() <= 256; }
inline bool is_trigger(const Json& value) { return value == "every" || value == "rising" || value == "change"; }
inline bool is_keep(const Json& value) { return value == "all" || value == "latest"; }
inline bool is_argument(const Json& value) { return is_finite(value) || value.is_string() || value.is_boolean(); }

// Returns the rules, and those of the options that subscriptions and waits share.
inline std::vector<OptionRule> with_match_options(std::vector<OptionRule> rules) {
  rules.insert(rules.end(), {
      {"robots", is_list<is_string>, "an array of strings"},
      {"devices", is_list<is_string>, "an array of strings"},
      {"trigger", is_trigger, "every, rising or change"},
      {"min_interval", is_seconds, "seconds, 0 or more"},
      {"for", is_seconds, "seconds, 0 or more"},
      {"select", is_map<is_string>, "an object of strings"},
      {"keep", is_keep, "all or latest"},
      {"initial", is_boolean, "true or false"},
      {"messages", is_boolean, "true or false"},
  });
  return rules;
}

inline Json subscription_fields(const Json& options) {
  return checked_options(options, with_match_options({
      {"id", is_subscription_id, "a string of 1 to 256 bytes that does not start with ~"},
      {"condition", is_string, "a string"},
  }));
}

inline Json wait_message(const std::string& condition, const Json& options) {
  Json message = checked_options(options, with_match_options({
      {"robot", is_name, "a robot's name"},
      {"timeout", is_seconds, "seconds, 0 or more"},
      {"allow_blind", is_boolean, "true or false"},
  }));
  if (condition.empty()) throw wrong_value("condition", condition, "an expression");
  if (message.contains("robot")) {
    if (message.contains("robots")) throw Error("bad_message", "both robot and robots are given; expected only one");
    message["robots"] = Json::array({field(options, "robot")});
    message.erase("robot");
  }
  message["op"] = "wait";
  message["condition"] = condition;
  encode_checked(message);
  return message;
}

inline Json sleep_message(Seconds duration, const std::string& robot) {
  if (!is_seconds(duration.count())) throw wrong_value("duration", duration.count(), "seconds, 0 or more");
  Json message = {{"op", "wait"}, {"timeout", duration.count()}};
  if (!robot.empty()) message["robots"] = Json::array({robot});
  encode_checked(message);
  return message;
}

inline Json command_message(const std::string& robot, const std::string& name, const Json& args, const Json& options) {
  Json message = checked_options(options, {
      {"interface", is_string, "a string"},
      {"index", is_index, "a whole number from 0 to 65535"},
      {"ttl", is_seconds, "seconds, 0 or more"},
      {"key", is_name, "a string that is not empty"},
      {"detach", is_boolean, "true or false"},
      {"untimed", is_boolean, "true or false"},
      {"reason", is_string, "a string"},
      {"label", is_string, "a string"},
  });
  if (message.contains("reason") && !is_name(message["reason"])) throw Error("bad_message", "a lock-out needs a reason");
  if (!args.is_null()) {
    if (!is_list<is_argument>(args)) throw wrong_value("args", args, "an array of finite numbers, strings and booleans");
    message["args"] = args;
  }
  message["op"] = "command";
  message["robot"] = robot;
  message["name"] = name;
  encode_checked(message);
  return message;
}

inline bool has_negative_infinity(const Json& value) {
  if (value.is_structured()) return std::ranges::any_of(value, has_negative_infinity);
  return value.is_number_float() && value.get<double>() == -forever;
}

inline Json publish_message(const std::string& robot, const Json& reading, const Json& options) {
  Json message = checked_options(options, {
      {"interface", is_name, "the name of an interface"},
      {"index", is_index, "a whole number from 0 to 65535"},
      {"time", is_seconds, "seconds, 0 or more"},
      {"world", is_string, "a string"},
      {"confirm", is_boolean, "true or false"},
  });
  if (!reading.is_object()) throw wrong_value("reading", reading, "an object");
  // As null, a range that is too close would count as max_range.
  if (has_negative_infinity(reading)) throw Error("bad_message", "negative infinity cannot be published");
  message.erase("confirm");
  message.emplace("interface", "custom");
  message["op"] = "publish";
  message["robot"] = robot;
  message["reading"] = reading;
  return message;
}

inline bool is_saved_subscription(const Json& value) { return has_shape(value, {{"id", is_subscription_id, required}}); }

inline bool is_saved_truth(const Json& value) {
  return has_shape(value, {{"id", is_name, required}, {"robot", is_name, required}, {"state", is_boolean, required}});
}

inline bool is_saved_belief(const Json& value) {
  return has_shape(value, {{"cursors", is_map<is_object>}, {"robots", is_map<is_name>}, {"states", is_list<is_saved_truth>}});
}

inline void check_saved_state(const Json& state) {
  const std::string invalid = invalid_field(state, {
      {"client", is_name, required}, {"session", is_string}, {"attachment", is_attachment}, {"num", is_map<is_counter>},
      {"terms", is_map<is_counter>}, {"seen", is_map<is_counter>}, {"away", is_list<is_name>},
      {"subscriptions", is_list<is_saved_subscription>}, {"belief", is_saved_belief}, {"lost", is_map<is_counter>},
  });
  if (!invalid.empty()) throw wrong_value("resume." + invalid, field(state, invalid), "the value that state() returned");
}

inline void check_config(const Config& config) {
  const auto require = [](bool holds, const char* message) {
    if (!holds) throw Error("bad_message", message);
  };
  const bool resumes = !config.resume.is_null();
  if (resumes) check_saved_state(config.resume);
  require(!resumes || config.client.empty() || config.client == string_field(config.resume, "client"), "resume is the state of another client ID");
  require(!config.anonymous || (config.client.empty() && !resumes), "an anonymous client cannot have an ID or resume");
  require(config.token.find_first_of("\r\n") == std::string::npos, "the token contains a line break");
  require(config.timeout.count() > 0 && config.connect_timeout.count() > 0, "timeout and connect_timeout must be positive");
  require(config.min_backoff.count() > 0 && config.max_backoff.count() >= config.min_backoff.count(), "min_backoff must be positive, and at most max_backoff");
  require(config.ack_delay.count() >= 0, "ack_delay must not be negative");
  require(config.queue_count > 0 && config.queue_bytes > 0, "queue_count and queue_bytes must be positive");
  encode_checked(Json::array({config.client, config.token}));
}

}  // namespace callboard::detail
