#pragma once

#include "engine.hpp"

namespace callboard::detail {

// Waiter is the caller's side of one wait. It fetches the matches in batches, and its destructor ends the wait.
class Waiter {
 public:
  Waiter(Engine& engine, Json request) : engine_(engine), request_(std::move(request)), warnings_(engine.is_quiet()) {
    request_["name"] = engine_.name_wait();
    set_deadline(number_field(request_, "timeout", forever));
  }

  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  ~Waiter() {
    Json end = {{"op", "wait"}, {"name", request_["name"]}, {"end", true}};
    if (request_.contains("cursor")) end["cursor"] = request_["cursor"];
    try {
      engine_.start([&](Session& session) { return session.inquiries.ask(end); });
    } catch (const Error&) {  // the client's end has ended its waits
    }
  }

  // Returns the next match, or nothing once the wait is done.
  std::optional<Event> next() {
    while (matches_.empty() && !is_done_) fetch();
    if (matches_.empty()) return {};
    const bool may_be_late = !request_.contains("once") && field(request_, "keep") != "latest";
    if (may_be_late) engine_.note_lateness(monotonic_seconds() - matched_at_);
    Event match(std::move(matches_.front()));
    matches_.pop_front();
    return match;
  }

 private:
  void fetch() {
    const Json result = engine_.start([this](Session& session) { return session.inquiries.ask(request_, deadline_); }).get();
    if (!is_name(field(result, "cursor"))) throw protocol_violation("the result of a wait has no cursor");
    request_["cursor"] = field(result, "cursor");
    if (result.contains("left")) set_deadline(number_field(result, "left"));
    is_done_ = field(result, "done") == true;
    matched_at_ = monotonic_seconds() - number_field(result, "age");
    warnings_.print_new(result);
    for (const Json& match : field(result, "matches")) matches_.push_back(make_match(match));
  }

  void set_deadline(double seconds_left) { deadline_ = monotonic_seconds() + seconds_left; }

  static MessagePtr make_match(const Json& fields) {
    if (field(fields, "op") != "notify" || !malformed_field(fields).empty()) throw protocol_violation("a match of a wait is malformed");
    MessagePtr match = make_event("notification", fields);
    static_cast<Envelope&>(*match) = envelope_of(fields);
    return match;
  }

  Engine& engine_;
  Json request_;  // with the last cursor
  Warnings warnings_;
  double deadline_ = forever;
  std::deque<MessagePtr> matches_;
  double matched_at_ = 0;  // of the first match of the batch
  bool is_done_ = false;
};

}  // namespace callboard::detail
