#pragma once

#include <list>
#include <map>
#include <set>

#include "link.hpp"
#include "options.hpp"

namespace callboard::detail {

// Publisher sends readings, and resends the unanswered ones after each welcome.
class Publisher {
 public:
  struct Reading {
    std::string id;  // empty if it needs no confirmation
    std::string text;
    double issued;
    std::string device;
    std::uint64_t number = 0;  // in the order sent
    Answer answer{};
  };

  Publisher(Link& link, std::string name) : link_(link), name_(std::move(name)) {}

  bool empty() const { return unanswered_.empty(); }

  Reading prepare(Json message, bool confirm) {
    const std::string device = notice_for(string_field(message, "robot"), message);
    last_ids_.erase(device);
    if (device.empty()) last_ids_.clear();  // its refusal ends all events
    if (confirm) {
      counter_++;
      message["id"] = "~p" + std::to_string(counter_);
      message["publisher"] = name_;
      if (last_ids_.size() < max_last_ids) last_ids_[device] = string_field(message, "id");
    }
    return {string_field(message, "id"), encode_checked(message), link_.now, device};
  }

  // Ends the last event of an unsent reading's device, or of all devices if it names none.
  void reject(const std::string& robot, const Json& options) {
    const std::string meant = notice_for(robot, options);
    for (const auto& device : last_sent_) {
      if (meant.empty() || meant == device.first) outdate(device.first);
    }
  }

  bool has_room(const Reading& reading) const {
    if (reading.id.empty()) return link_.attached && link_.unwritten < max_unwritten;
    std::size_t bytes = reading.text.size();
    for (const Reading& earlier : unanswered_) bytes += earlier.text.size();
    return unanswered_.size() < max_unanswered && bytes <= max_unanswered_bytes;
  }

  Reply send(Reading reading) {
    Reply reply = reading.answer.reply();
    sent_++;
    reading.number = sent_;
    if (!reading.device.empty()) last_sent_[reading.device] = sent_;
    outdated_.erase(reading.device);
    if (link_.attached) link_.send_text(reading.text);
    if (reading.id.empty()) reading.answer.resolve(nullptr);
    else unanswered_.push_back(std::move(reading));
    return reply;
  }

  // Names each device's last reading in a hello.
  void greet(Json& hello) const {
    if (last_ids_.empty() && last_sent_.empty()) return;
    for (const auto& last : last_ids_) hello["published"].push_back(last.second);
    hello["published"].push_back("~all");  // the list is complete
    hello["publisher"] = name_;
  }

  void attach() {
    std::map<std::string, std::uint64_t> last_resent;  // by device
    for (const Reading& reading : unanswered_) {
      link_.send_text(reading.text);
      if (!reading.device.empty()) last_resent[reading.device] = reading.number;
    }
    for (const auto& resent : last_resent) {
      if (resent.second < last_sent_[resent.first]) outdated_.insert(resent.first);
    }
    for (const std::string& notice : outdated_) link_.send_text(notice);
  }

  void tick() {
    while (!empty() && link_.timed_out(unanswered_.front().issued)) {
      unanswered_.front().answer.reject(link_.unreachable("the reading was not confirmed"));
      const auto last = last_sent_.find(unanswered_.front().device);
      if (last != last_sent_.end() && last->second == unanswered_.front().number) outdate(last->first);
      unanswered_.pop_front();
    }
  }

  void end(const Error& error) {
    for (Reading& reading : unanswered_) reading.answer.reject(error);
    unanswered_.clear();
  }

  // Takes a reply or an error, and reports whether it was for a reading.
  bool receive_answer(const Json& message) {
    if (string_field(message, "id") == notice_id) return true;
    if (field(message, "code") == "bad_message") {  // it may have been meant for any device
      for (auto& last : last_ids_) {
        if (last.second.front() != '?') last.second.insert(0, "?");
      }
    }
    const std::string id = string_field(message, "id");
    const auto reading = std::ranges::find(unanswered_, id, &Reading::id);
    if (reading == unanswered_.end()) return false;
    if (field(message, "op") == "error") reading->answer.reject(broker_error(message));
    else if (field(message, "ok") == true) reading->answer.resolve(nullptr);
    else reading->answer.reject(broker_error(field(message, "error")));
    unanswered_.erase(reading);
    return true;
  }

 private:
  // Returns a publish without a reading, whose refusal ends the device's last event. It also
  // identifies the device. It is empty if the unchecked arguments name none.
  static std::string notice_for(const std::string& robot, const Json& options) {
    const Json kind = field(options, "interface").is_null() ? Json("custom") : field(options, "interface");
    const Json index = field(options, "index").is_null() ? Json(0) : field(options, "index");
    const bool is_known = kind == "custom" || kind == "laser" || kind == "sonar" || kind == "position" || kind == "power";
    if (robot.empty() || !is_known || !is_index(index)) return "";
    const Json notice = {{"op", "publish"}, {"id", notice_id}, {"robot", robot}, {"interface", kind}, {"index", index.get<int>()}};
    return notice.dump(-1, ' ', false, Json::error_handler_t::replace);
  }

  void outdate(const std::string& device) {
    last_ids_.erase(device);
    const bool is_new = outdated_.insert(device).second;
    if (is_new && link_.attached) link_.send_text(device);
  }

  static constexpr const char* notice_id = "~p0";
  static constexpr std::size_t max_last_ids = 256;
  static constexpr std::size_t max_unanswered = 256;
  static constexpr std::size_t max_unanswered_bytes = 4 << 20;
  static constexpr std::size_t max_unwritten = 256 << 10;

  Link& link_;
  std::string name_;
  std::list<Reading> unanswered_;
  std::map<std::string, std::string> last_ids_;  // by device
  std::map<std::string, std::uint64_t> last_sent_;  // by device
  std::set<std::string> outdated_;  // devices whose latest reading was not sent
  std::uint64_t sent_ = 0;
  std::uint64_t counter_ = 0;
};

}  // namespace callboard::detail
