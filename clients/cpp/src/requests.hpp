#pragma once

#include <list>

#include "lease.hpp"

namespace callboard::detail {

// Requests sends commands and lists in the order of their calls, and answers each call once.
// It queues those that the broker would refuse.
class Requests {
 public:
  Requests(Link& link, Lease& lease, bool anonymous) : link_(link), lease_(lease), anonymous_(anonymous) {}

  bool empty() const { return requests_.empty(); }
  bool awaits_replies() const {
    return std::ranges::any_of(requests_, &Request::sent);
  }

  // Keeps the queue off a connection that is about to be replaced.
  void set_paused(bool paused) { paused_ = paused; }

  Reply ask(Json message) {
    const std::string key = string_field(message, "key");
    if (find("key", key) != requests_.end()) throw Error("conflict", "already waiting for the result of key \"" + key + "\"");
    const bool halts = is_halt(message);
    if (halts || field(message, "name") == "reset") cancel_motions(message);  // a reset keeps its place in the queue
    const bool is_next = std::ranges::none_of(requests_, &Request::is_queued) && in_flight() < max_in_flight;
    const bool goes_now = link_.attached && (halts || is_next);
    if (!goes_now && requests_.size() >= max_requests) throw Error("overloaded", "too many commands are waiting for an answer");
    counter_++;
    message["id"] = "~" + std::to_string(counter_);
    requests_.push_back({std::move(message), link_.now});
    if (goes_now) send(requests_.back());
    return requests_.back().answer.reply();
  }

  Json accepted_keys() const {
    Json keys = Json::array();
    for (const Request& request : requests_) {
      if (request.accepted) keys.push_back(field(request.message, "key"));
    }
    return keys;
  }

  void attach() {
    paused_ = false;
    tick();
    for (Request& request : requests_) {
      if (request.is_queued() && is_halt(request.message)) send(request);
    }
  }

  void detach() {
    requests_.remove_if([this](Request& request) {
      request.in_flight = false;
      const bool repeatable = request.is_list() || (request.has_key() && !anonymous_);
      if (!request.sent || repeatable) return false;
      request.answer.reject({"lost", "the connection was lost before the reply arrived; the command may have run"});
      return true;
    });
  }

  void tick() {
    requests_.remove_if([this](Request& request) { return expire(request); });
    drain();
  }

  void end(const Error& error) {
    for (Request& request : requests_) request.answer.reject(error);
    requests_.clear();
  }

  void receive_accepted(const Json& message) {
    const auto request = find("key", string_field(message, "key"));
    if (request == requests_.end()) return;
    request->accepted = true;
    request->in_flight = false;
  }

  // Takes a reply or an error, and reports whether it was for a request.
  bool receive_answer(const Json& message) {
    const bool is_reply = field(message, "op") == "reply";
    const std::string key = is_reply ? string_field(message, "key") : "";
    if (!key.empty()) link_.send({{"op", "ack"}, {"key", key}});
    const auto request = key.empty() ? find("id", string_field(message, "id")) : find("key", key);
    if (request == requests_.end()) return false;
    if (is_reply && field(message, "ok") == true) resolve(*request, request->is_list() ? partial_list(message) : field(message, "result"));
    else request->answer.reject(broker_error(is_reply ? field(message, "error") : message));
    requests_.erase(request);
    return true;
  }

 private:
  static constexpr std::size_t max_requests = 65536;
  static constexpr std::ptrdiff_t max_in_flight = 56;  // a broker accepts 64, but may still count some that it has just answered
  static constexpr double reply_grace = 10;  // s beyond the ttl of a command with a key

  struct Request {
    Json message;
    double issued;
    bool sent = false;  // on any connection
    bool in_flight = false;  // on this connection, and not accepted
    bool accepted = false;
    Answer answer{};

    bool is_queued() const { return !in_flight && !accepted; }
    bool is_list() const { return field(message, "op") == "list"; }
    bool has_key() const { return message.contains("key"); }

    double ttl() const {
      const double given = number_field(message, "ttl");
      if (given > 0) return given;
      const std::string name = string_field(message, "name");
      if (has_key() || name == "reset") return 10;
      return is_list() || name == "stop" || name == "hold" ? forever : 2;
    }

    double duration() const {
      const Json& args = field(message, "args");
      const bool timed = field(message, "name") == "velocity" && args.size() > 3 && args[3].is_number() && args[3] > 0;
      return timed ? args[3].get<double>() : forever;
    }
  };

  std::list<Request>::iterator find(const char* name, const std::string& value) {
    if (value.empty()) return requests_.end();
    return std::ranges::find_if(requests_, [&](const Request& request) { return string_field(request.message, name) == value; });
  }

  std::ptrdiff_t in_flight() const {
    return std::ranges::count_if(requests_, &Request::in_flight);
  }

  void drain() {
    if (!link_.attached || paused_) return;
    std::ptrdiff_t room = max_in_flight - in_flight();
    for (Request& request : requests_) {
      if (room <= 0) return;
      if (!request.is_queued()) continue;
      send(request);
      room--;
    }
  }

  void cancel_motions(const Json& halt) {
    requests_.remove_if([&](Request& request) {
      if (request.sent || !cancels(halt, request.message)) return false;
      const std::string later = "\"" + string_field(halt, "name") + "\" for \"" + string_field(halt, "robot") + "\"";
      request.answer.reject({"cancelled", "the command was not sent, because a later " + later + " cancelled it"});
      return true;
    });
  }

  void send(Request& request) {
    lease_.note_sent(request.message);
    link_.send(request.is_list() ? request.message : link_.clock.date(request.message, request.issued));
    request.sent = true;
    request.in_flight = true;
  }

  // Answers a call that has waited too long, and reports whether its request is over.
  bool expire(Request& request) {
    const double waited = link_.now - request.issued;
    if (!request.sent && waited >= std::min(request.ttl(), request.duration())) {
      if (link_.attached) request.answer.reject({"unavailable", "the command expired while waiting behind earlier commands and was dropped"});
      else request.answer.reject(link_.unreachable("the command expired and was dropped"));
      return true;
    }
    if (request.has_key() && waited > request.ttl() + reply_grace) {
      request.answer.reject({"unavailable", "no broker replied in time; the command may have run"});
      return true;
    }
    if (request.ttl() < forever || !link_.timed_out(request.issued)) return false;
    request.answer.reject(link_.unreachable(request.is_list() ? "nothing was listed" : "the command will be sent if this client reconnects"));
    return request.is_list();
  }

  static Json partial_list(const Json& reply) {
    const Json& unlisted = field(reply, "unlisted");
    return {{"items", field(reply, "result")}, {"unlisted", unlisted.is_null() ? Json::array() : unlisted}};
  }

  void resolve(Request& request, Json result) {
    lease_.warn_of_result(request.message, result);
    std::string problem = takes_pattern(request.message) ? unconfirmed_part(result) : "";
    const bool lacks_lock_out = is_lock_out(request.message) && field(result, "locked_out") != true;
    if (problem.empty() && lacks_lock_out) problem = "the broker did not confirm the lock-out, so any release may end the hold";
    if (problem.empty()) request.answer.resolve(std::move(result));
    else request.answer.reject({"unavailable", problem, {{"result", result}}});
  }

  Link& link_;
  Lease& lease_;
  bool anonymous_;
  bool paused_ = false;
  std::list<Request> requests_;
  std::uint64_t counter_ = 0;
};

}  // namespace callboard::detail
