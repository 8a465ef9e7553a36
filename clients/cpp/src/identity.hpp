#pragma once

#include "fields.hpp"
#include "transport.hpp"

namespace callboard::detail {

// Identity numbers the hellos, and tells this client's own conflicts from a takeover.
class Identity {
 public:
  Identity(const Config& config, const std::string& random_id)
      : client_(config.client.empty() ? string_field(config.resume, "client") : config.client),
        session_(string_field(config.resume, "session")),
        attachment_(counter_field(config.resume, "attachment")),
        temporary_(client_.empty() && !config.anonymous) {
    if (temporary_) client_ = random_id;
  }

  // Reports whether no program will come back to the session.
  bool temporary() const { return temporary_; }

  Json save() {
    temporary_ = false;
    return {{"client", client_}, {"session", session_}, {"attachment", attachment_}};
  }

  // Returns the identity's part of a hello. A number is used once, answered or not.
  Json greet(double now) {
    Json fields = {{"client", client_}};
    if (!session_.empty()) fields["session"] = session_;
    numbered_ = attachment_ > 0;
    if (numbered_) {
      attachment_++;
      fields["attachment"] = attachment_;
    } else {
      unanswered_.push_back(now);
      if (unanswered_.size() > max_unanswered) unanswered_.pop_front();
    }
    return fields;
  }

  // Takes a welcome, and reports whether it resumes the session.
  bool attach(const Json& welcome) {
    note_answer();
    const bool resumed = !client_.empty() && session_ == string_field(welcome, "session");
    session_ = string_field(welcome, "session");
    attachment_ = std::max(attachment_, counter_field(welcome, "attachment"));
    welcomed_ = true;
    return resumed;
  }

  // Judges an error that arrives instead of a welcome.
  Ending judge_refusal(const Json& error, double now) {
    note_answer();
    const std::string code = string_field(error, "code");
    // Before the first welcome, an earlier process may have counted further than its saved state.
    if (code == "conflict") return judge_number(error, !welcomed_ || counter_field(error, "attachment") < attachment_, now);
    const bool permanent = code == "unauthorized" || code == "forbidden" || code == "bad_message";
    return {code, string_field(error, "message"), permanent ? Ending::give_up : Ending::retry};
  }

  Ending judge_conflict(const Json& error, double now) { return judge_number(error, counter_field(error, "attachment") <= attachment_, now); }

 private:
  static constexpr std::size_t max_unanswered = 16;
  static constexpr double max_hello_delay = 300;  // s

  void note_answer() {
    if (!numbered_ && !unanswered_.empty()) unanswered_.pop_back();
  }

  Ending judge_number(const Json& error, bool own_number, double now) {
    // Each unanswered hello without a number explains one conflict.
    while (!own_number && !unanswered_.empty()) {
      own_number = now - unanswered_.front() < max_hello_delay;
      unanswered_.pop_front();
    }
    const std::string message = string_field(error, "message");
    if (!own_number || field(error, "attachment").is_null()) {
      return {"taken_over", "another program has attached with this client ID: " + message, Ending::give_up};
    }
    attachment_ = std::max(attachment_, counter_field(error, "attachment"));
    return {"conflict", message, Ending::renumbered};
  }

  std::string client_;
  std::string session_;
  std::uint64_t attachment_;
  bool temporary_;
  bool welcomed_ = false;
  bool numbered_ = false;          // the latest hello
  std::deque<double> unanswered_;  // times of hellos without a number
};

}  // namespace callboard::detail
