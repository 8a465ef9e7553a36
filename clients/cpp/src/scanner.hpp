// Reads notifications faster than the general parser, and builds their JSON tree only on demand.
#pragma once

#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <callboard/callboard.hpp>

namespace callboard::detail {

constexpr int max_depth = 64;
constexpr std::uint64_t max_trial = 0xffffffff;

struct Match {
  std::string id;
  std::optional<bool> state;
};

// Envelope has the fields that the library needs from every notification.
struct Envelope {
  std::string source;
  std::string robot;
  std::string interface_name;
  std::uint64_t seq = 0;
  std::uint64_t skipped = 0;
  std::uint64_t index = 0;
  std::uint64_t trial = 0;
  double time = std::numeric_limits<double>::quiet_NaN();
  std::vector<Match> matches;
  std::size_t reading_offset = 0;  // in a scanned text; 0 if unknown
};

// Scanner accepts a subset of the valid notifications: those without white space, escapes or
// extreme numbers. The general parser judges the rest. The transport has checked the UTF-8.
class Scanner {
 public:
  // No rule accepts the string's terminating zero, so it ends every loop.
  explicit Scanner(const std::string& text, std::size_t offset = 0) : begin_(text.c_str()), next_(begin_ + offset), end_(begin_ + text.size()) {}

  bool read_notification(Envelope& envelope) {
    if (!accept_word(R"({"op":"notify",)")) return false;
    if (!read_members([&](std::string_view key) { return read_field(key, envelope); })) return false;
    return next_ == end_ && !envelope.source.empty() && envelope.skipped < envelope.seq && envelope.index <= 65535;
  }

  // Builds the tree of a value in a text that read_notification has accepted.
  bool read_tree(Json& value) {
    if (at_digit() || *next_ == '-') return read_tree_number(value);
    if (accept('{')) {
      value = Json::value_t::object;
      auto& members = value.get_ref<Json::object_t&>();
      return accept('}') || read_members([&](std::string_view key) { return read_tree(members[std::string(key)]); });
    }
    if (accept('[')) {
      value = Json::value_t::array;
      auto& elements = value.get_ref<Json::array_t&>();
      return accept(']') || read_elements([&] { return read_tree(elements.emplace_back()); });
    }
    if (*next_ == '"') return read_string(value);
    value = *next_ == 'n' ? Json() : Json(*next_ == 't');
    return skip_value(0);
  }

 private:
  // Chooses the same type as the general parser.
  bool read_tree_number(Json& value) {
    const char* start = next_;
    const bool negative = accept('-');
    while (at_digit()) next_++;
    const bool whole = *next_ != '.' && *next_ != 'e';
    next_ = start;
    if (whole && (negative ? convert<std::int64_t>(value) : convert<std::uint64_t>(value))) return true;
    return convert<double>(value);
  }

  template <class Number>
  bool convert(Json& value) {
    Number number = 0;
    const auto result = std::from_chars(next_, end_, number);
    if (result.ec != std::errc()) return false;
    next_ = result.ptr;
    value = number;
    return true;
  }

  bool read_field(std::string_view key, Envelope& envelope) {
    if (key == "source") return read_string(envelope.source);
    if (key == "seq") return read_counter(envelope.seq);
    if (key == "skipped") return read_counter(envelope.skipped);
    if (key == "robot") return read_string(envelope.robot);
    if (key == "interface") return read_string(envelope.interface_name);
    if (key == "index") return read_counter(envelope.index);
    if (key == "trial") return read_counter(envelope.trial) && envelope.trial <= max_trial;
    if (key == "time") return read_number(envelope.time);
    if (key == "subscriptions") {
      envelope.matches.clear();
      return accept('[') && read_elements([&] { return read_match(envelope.matches.emplace_back()); });
    }
    if (key == "reading") envelope.reading_offset = next_ - begin_;
    return key != "op" && skip_value(1);
  }

  bool read_match(Match& match) {
    const auto read_member = [&](std::string_view key) {
      if (key == "id") return read_string(match.id);
      if (key == "state") match.state = *next_ == 't';
      if (key == "state" || key == "blind") return accept_word("true") || accept_word("false");
      return skip_value(3);
    };
    return accept('{') && read_members(read_member) && !match.id.empty();
  }

  template <class Reader>
  bool read_members(Reader read_value) {
    do {
      std::string_view key;
      if (!read_string(key) || !accept(':') || !read_value(key)) return false;
    } while (accept(','));
    return accept('}');
  }

  template <class Reader>
  bool read_elements(Reader read_value) {
    do {
      if (!read_value()) return false;
    } while (accept(','));
    return accept(']');
  }

  bool skip_value(int depth) {
    if (depth > max_depth) return false;
    if (at_digit() || *next_ == '-') return skip_number();
    if (accept('{')) return accept('}') || read_members([&](std::string_view) { return skip_value(depth + 1); });
    if (accept('[')) return accept(']') || read_elements([&] { return skip_value(depth + 1); });
    std::string_view ignored;
    if (*next_ == '"') return read_string(ignored);
    return accept_word("null") || accept_word("true") || accept_word("false");
  }

  template <class String>
  bool read_string(String& value) {
    if (!accept('"')) return false;
    const char* start = next_;
    while (*next_ != '"' && *next_ != '\\' && static_cast<unsigned char>(*next_) >= ' ') next_++;
    value = std::string_view(start, next_ - start);
    return accept('"');
  }

  bool read_counter(std::uint64_t& value) { return read_number(value) && value < (std::uint64_t{1} << 53); }

  template <class Number>
  bool read_number(Number& value) {
    const char* start = next_;
    if (!skip_number()) return false;
    const auto result = std::from_chars(start, next_, value);
    return result.ec == std::errc() && result.ptr == next_;
  }

  // The limits on digits keep the number finite.
  bool skip_number() {
    accept('-');
    if (!accept('0') && !skip_digits(40)) return false;
    if (accept('.') && !skip_digits(40)) return false;
    if (!accept('e')) return true;
    if (!accept('-')) accept('+');
    return skip_digits(2);
  }

  bool skip_digits(std::ptrdiff_t most) {
    const char* start = next_;
    while (at_digit()) next_++;
    return next_ > start && next_ - start <= most;
  }

  bool at_digit() const { return *next_ >= '0' && *next_ <= '9'; }

  bool accept(char character) {
    if (*next_ != character) return false;
    next_++;
    return true;
  }

  bool accept_word(std::string_view word) {
    if (!std::string_view(next_, end_).starts_with(word)) return false;
    next_ += word.size();
    return true;
  }

  const char* begin_;
  const char* next_;
  const char* end_;
};

}  // namespace callboard::detail
