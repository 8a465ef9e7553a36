#pragma once

#include "identity.hpp"
#include "inquiries.hpp"
#include "publisher.hpp"
#include "requests.hpp"
#include "roster.hpp"
#include "subscriptions.hpp"

namespace callboard::detail {

// Session is the state that outlives connections. It has no socket, thread or clock.
class Session {
 public:
  Session(const Config& config, const std::string& random_id, std::string lease_name, double now)
      : roster(config),
        inbox(config, link),
        subscriptions(field(config.resume, "subscriptions"), link, inbox),
        lease(link, std::move(lease_name), config.quiet),
        requests(link, lease, config.anonymous),
        inquiries(link),
        publisher(link, random_id),
        read_warnings(config.quiet),
        config_(config),
        identity_(config, random_id) {
    link.now = now;
    link.detached_at = now;
    link.timeout = config.timeout.count();
  }

  Link link;
  Roster roster;
  Inbox inbox;
  Subscriptions subscriptions;
  Lease lease;
  Requests requests;
  Inquiries inquiries;
  Publisher publisher;
  Warnings read_warnings;
  double heartbeat = 0;  // s
  std::optional<Error> ended;

  bool call_waits() const { return !requests.empty() || inquiries.has_caller() || !publisher.empty() || subscriptions.changing(); }

  Json save() {
    if (ended && identity_.temporary()) throw Error("closed", "the session ended with its client; call state() before close(), or set a client ID");
    if (config_.anonymous) throw Error("bad_message", "an anonymous client has no state to resume");
    Json state = identity_.save();
    state["subscriptions"] = subscriptions.resumable();
    state["terms"] = roster.terms();
    state.update(inbox.describe(handled, state["subscriptions"]));
    return state;
  }

  Json basic_hello(const std::string& url) const {
    Json hello = {{"op", "hello"}};
    if (!config_.token.empty()) hello["token"] = config_.token;
    if (roster.term(url) > 0) hello["term"] = roster.term(url);
    return hello;
  }

  void greet(const std::string& url) {
    url_ = url;
    const Json resumable = subscriptions.resumable();
    const Json progress = inbox.greet(resumable);
    const Json keys = requests.accepted_keys();
    Json hello = basic_hello(url);
    hello["clock"] = true;
    publisher.greet(hello);
    lease.greet(hello);
    if (!config_.anonymous) {
      hello.update(identity_.greet(link.now));
      hello.update(progress);
    }
    if (!hello.contains("session")) {
      hello.erase("num");
      hello.erase("away");
    }
    if (!resumable.empty()) {
      hello["subscriptions"] = resumable;
      hello["blind"] = true;
    }
    if (!keys.empty()) hello["tasks"] = keys;
    link.send(hello);
    link.greeted = true;
    subscriptions.greet();
  }

  // Takes one message. Returns a reason if the connection must end.
  std::optional<Ending> receive(Frame frame) {
    try {
      const MessagePtr message = decode(std::move(frame));
      if (!link.attached) return receive_greeting(*message);
      const bool conflict = message->type == "error" && field(message->fields, "code") == "conflict" && string_field(message->fields, "id").empty();
      // The refusal of an unconfirmed reading can also be a conflict without an ID, but has no number.
      if (conflict && message->fields.contains("attachment")) return identity_.judge_conflict(message->fields, link.now);
      inbox.note_waiting_call(inbox.half_full() && call_waits());
      dispatch(message);
      return {};
    } catch (const Error& error) {
      return Ending{error.code(), error.what()};
    } catch (const Json::exception& error) {
      return Ending{"bad_message", protocol_violation(error.what()).what()};
    }
  }

  void tick() {
    inbox.tick();
    subscriptions.tick();
    lease.tick();
    requests.tick();
    inquiries.tick();
    publisher.tick();
  }

  void detach() {
    if (link.attached) link.detached_at = link.now;
    link.greeted = false;
    link.attached = false;
    link.outbox.clear();
    subscriptions.detach();
    requests.detach();
  }

  // Sends the last messages, and returns the reason for the close frame.
  std::string say_farewell() {
    lease.end();
    if (!link.attached) return "";
    inbox.acknowledge_all();
    if (!identity_.temporary()) return "";
    for (const Json& subscription : subscriptions.resumable()) link.send({{"op", "unsubscribe"}, {"id", field(subscription, "id")}});
    return "goodbye";
  }

  void end(const Error& error) {
    if (ended) return;
    ended = error;
    subscriptions.end(error);
    requests.end(error);
    inquiries.end(error);
    publisher.end(error);
  }

 private:
  std::optional<Ending> receive_greeting(const Message& message) {
    const std::string& op = message.type;
    if (op == "error") return identity_.judge_refusal(message.fields, link.now);
    if (op == "welcome") attach(message.fields);
    else if (op != "heartbeat" && op != "active" && op != "standby") throw protocol_violation(op + " before welcome");
    return {};
  }

  void attach(const Json& welcome) {
    constexpr std::uint64_t least_protocol = 2;
    if (counter_field(welcome, "protocol") < least_protocol) throw Error("old_broker", "it is of an earlier release than this program; upgrade the broker");
    const std::uint64_t term = counter_field(welcome, "term");
    if (term > 0 && term < roster.term(url_)) throw Error("unavailable", "this broker is no longer the active side of its pair");
    const bool resumed = identity_.attach(welcome);
    link.attached = true;
    heartbeat = number_field(welcome, "heartbeat");
    roster.attach(url_, welcome);
    inbox.attach(resumed, counter_field(welcome, "window"));
    subscriptions.attach();
    link.clock = {};
    link.clock.observe(number_field(welcome, "clock"), link.now);
    lease.renew();
    inquiries.attach();
    requests.attach();
    publisher.attach();
    Json fields = {{"url", without_query(url_)}, {"resumed", resumed}};
    for (const char* name : {"broker", "session", "attachment"}) fields[name] = field(welcome, name);
    inbox.report(make_event("attached", fields));
  }

  void dispatch(const MessagePtr& message) {
    const std::string_view op = message->type;
    const Json& fields = message->fields;
    if (op == "notify") {
      const bool is_latest = subscriptions.keep_only_latest(message->matches);
      std::string group = is_latest || inbox.may_drop() ? subscriptions.group_of(message->matches) : "";
      return inbox.receive_notification(message, is_latest, std::move(group));
    }
    if (op == "gap") return inbox.receive_gap(message);
    if (op == "discarded" && !identity_.temporary()) {  // a random ID had no predecessor, only an unanswered hello
      return inbox.report(make_event("gap", {{"source", "~previous"}, {"from", 1}, {"why", string_field(fields, "why")}}));
    }
    if (op == "seen") return inbox.receive_seen(fields);
    if (op == "driving") return lease.receive_driving(fields);
    if (op == "interrupted") lease.warn_of_interruption(fields);
    if (op == "robot" || op == "goal" || op == "interrupted") return inbox.report_within_bound(message);
    if (op == "subscribed") return subscriptions.receive_subscribed(message);
    if (op == "blind") return subscriptions.receive_blind(message);
    if (op == "accepted") return requests.receive_accepted(fields);
    if (op == "welcome") throw protocol_violation("duplicate welcome");
    if (op == "heartbeat") {
      link.clock.observe(number_field(fields, "clock"), link.now);
      roster.observe_term(fields);
    }
    if (op != "reply" && op != "error") return;
    if (inquiries.receive_answer(fields) || requests.receive_answer(fields) || publisher.receive_answer(fields)) return;
    if (op == "reply") subscriptions.receive_reply(string_field(fields, "id"));
    else subscriptions.receive_error(message);
  }

  const Config& config_;
  Identity identity_;
  std::string url_;
};

}  // namespace callboard::detail
