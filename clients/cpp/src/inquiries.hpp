#pragma once

#include <list>

#include "link.hpp"

namespace callboard::detail {

// Inquiries sends the requests read and wait. Repeating one is harmless, so they bypass the
// command queue, and are sent again after each welcome until they are answered.
class Inquiries {
 public:
  explicit Inquiries(Link& link) : link_(link) {}

  bool has_caller() const {
    return std::ranges::any_of(open_, [](const Inquiry& inquiry) { return !inquiry.message.contains("end"); });
  }

  // A wait fails if the client has no broker after the deadline.
  Reply ask(Json message, double deadline = forever) {
    counter_++;
    message["id"] = prefix + std::to_string(counter_);
    open_.push_back({std::move(message), link_.now, deadline});
    if (link_.attached) send(open_.back());
    return open_.back().answer.reply();
  }

  void attach() {
    attachment_++;
    for (Inquiry& inquiry : open_) send(inquiry);
  }

  void tick() {
    if (!link_.attached) open_.remove_if([this](Inquiry& inquiry) { return expire(inquiry); });
  }

  void end(const Error& error) {
    for (Inquiry& inquiry : open_) inquiry.answer.reject(error);
    open_.clear();
  }

  // Takes a reply or an error, and reports whether it was for an inquiry.
  bool receive_answer(const Json& message) {
    const std::string id = string_field(message, "id");
    if (!id.starts_with(prefix)) return false;
    const auto inquiry = std::ranges::find_if(open_, [&](const Inquiry& open) { return string_field(open.message, "id") == id; });
    if (inquiry == open_.end()) return true;
    const bool is_reply = field(message, "op") == "reply";
    if (is_reply && field(message, "ok") == true) inquiry->answer.resolve(field(message, "result"));
    else inquiry->answer.reject(broker_error(is_reply ? field(message, "error") : message));
    open_.erase(inquiry);
    return true;
  }

 private:
  static constexpr const char* prefix = "~i";
  static constexpr double min_outage = 1;  // s; a shorter one, as in a move, ends no wait

  struct Inquiry {
    Json message;
    double issued;
    double deadline;
    Answer answer{};

    bool is_wait() const { return field(message, "op") == "wait"; }
  };

  void send(Inquiry& inquiry) {
    if (inquiry.is_wait()) inquiry.message["attachment"] = attachment_;
    link_.send(inquiry.message);
  }

  // Answers a call that has had no broker for too long, and reports whether it has.
  bool expire(Inquiry& inquiry) {
    if (!inquiry.is_wait()) {
      if (!link_.timed_out(inquiry.issued)) return false;
      inquiry.answer.reject(link_.unreachable("nothing was read"));
      return true;
    }
    if (link_.now < std::max(inquiry.deadline, link_.detached_at + min_outage)) return false;
    const Error error = link_.unreachable("the timeout has passed");
    inquiry.answer.reject({inquiry.message.contains("once") ? "timeout" : error.code(), error.what()});
    return true;
  }

  Link& link_;
  std::list<Inquiry> open_;  // oldest first
  std::uint64_t counter_ = 0;
  std::uint64_t attachment_ = 0;  // counts the client's connections
};

}  // namespace callboard::detail
