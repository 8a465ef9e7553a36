#pragma once

#include <cstdio>
#include <random>

#include "standby.hpp"

namespace callboard::detail {

// Roamer decides which broker the session is attached to. Only one connection has sent hello at
// a time: a move opens the new connection, closes the old one, and then sends hello.
class Roamer {
 public:
  Roamer(const Config& config, Network& network, Session& session)
      : config_(config), network_(network), session_(session), link_(session.link), standby_(config, network, session) {}

  // This is the only method that touches no socket, so other threads may call it.
  Reply request_move(const std::string& url) {
    if (!session_.roster.allows(require_address(url))) throw Error("bad_message", "the token is configured for TLS; move to a wss:// address");
    if (next_move_) next_move_->answer.reject({"overtaken", overtaken});
    next_move_ = Move{url};
    return next_move_->answer.reply();
  }

  void advance() {
    if (current_.socket) read_current();
    if (session_.ended) return;
    if (next_move_) start_move();
    const bool moving = attempt_ && attempt_->move;
    if (!moving && !greeting()) follow_standby();
    if (!attempt_ && !current_.socket && may_search()) attempt_ = Attempt{session_.roster.order(last_is_gone_)};
    if (attempt_ && !greeting()) advance_attempt();
    const auto is_open = [](const Connection& candidate) { return candidate.socket->opened; };
    session_.requests.set_paused(std::ranges::any_of(candidates_, is_open));
    session_.tick();
    flush();
  }

  // Starts to close all connections, at the end of the session.
  void close_connections() {
    const std::string reason = session_.say_farewell();
    flush();
    current_.close(reason);
    standby_.close();
    close_candidates();
  }

  void reject_moves(const Error& error) {
    if (next_move_) next_move_->answer.reject(error);
    if (attempt_ && attempt_->move) attempt_->move->answer.reject(error);
  }

 private:
  static constexpr double stagger = 0.25;        // s before the next broker is dialled too
  static constexpr double reply_wait = 1;        // s that a move waits for replies on the old connection
  static constexpr double takeover_wait = 0.5;   // s that the other side of a pair has to take over
  static constexpr double silence_grace = 0.05;  // s to read again, in case this process has stalled
  static constexpr const char* overtaken = "another move has replaced this one";

  struct Move {
    std::string url;
    Answer answer{};
  };

  // Attempt is one round over some brokers.
  struct Attempt {
    std::deque<std::string> untried;
    std::optional<Move> move{};
    std::set<std::string> renumbered{};
    std::optional<Ending> failure{};
    bool is_takeover = false;  // the old connection will not reply
    bool may_give_up = true;  // false if a broker that has accepted this client may return
  };

  bool greeting() const { return link_.greeted && !link_.attached; }

  // A backlog delays the reconnect, but not if a call waits: its caller cannot take events.
  bool may_search() const {
    return link_.now >= search_at_ && (session_.call_waits() || !session_.inbox.half_full());
  }

  void flush() {
    if (!current_.socket) return;
    for (std::string& text : link_.outbox) current_.socket->send(std::move(text));
    link_.outbox.clear();
    link_.unwritten = current_.socket->unwritten;
  }

  // With either reason, "moving" or "lost", the lease can continue on the next connection.
  void disconnect(const std::string& reason) {
    flush();
    current_.close(reason);
    session_.detach();
  }

  void note_life() {
    heard_at_ = link_.now;
    silent_at_ = forever;
  }

  void read_current() {
    std::optional<Ending> ending;
    while (!ending && !current_.socket->received.empty()) {
      const bool was_greeting = greeting();
      ending = session_.receive(current_.take_message());
      note_life();
      if (was_greeting && link_.attached) complete_attempt();
    }
    const std::size_t partial_bytes = current_.socket->partial_bytes();
    if (partial_bytes != partial_bytes_) note_life();
    partial_bytes_ = partial_bytes;
    if (!ending) ending = current_.socket->ended;
    if (!ending) ending = check_current();
    if (!ending) return;
    const bool was_attached = link_.attached;
    if (ending->code == "taken_over") session_.lease.end();
    disconnect("lost");
    if (was_attached) report_loss(*ending);
    else note_failure(current_.url, *ending);
  }

  std::optional<Ending> check_current() {
    if (greeting()) {
      if (overdue(current_)) return Ending{"unavailable", "no welcome within connect_timeout"};
      return {};
    }
    if (link_.now > silent_at_ + silence_grace) return Ending{"unavailable", "the broker has missed three heartbeats", Ending::try_others};
    if (link_.now > heard_at_ + std::max(1.0, 3 * session_.heartbeat)) silent_at_ = std::min(silent_at_, link_.now);
    if (session_.inbox.needs_corrections() && session_.requests.empty()) return Ending{"unavailable", "reconnecting to recover the states that were dropped"};
    return {};
  }

  bool overdue(const Connection& connection) const { return link_.now > connection.since + config_.connect_timeout.count(); }

  void report(const char* type, const std::string& url, const Ending& ending) {
    session_.inbox.report(make_event(type, {{"url", without_query(url)}, {"code", ending.code}, {"message", ending.message}}));
  }

  static std::string describe(const std::string& url, const Ending& ending) { return without_query(url) + ": " + ending.message; }

  void report_loss(const Ending& ending) {
    report("detached", current_.url, ending);
    link_.last_failure = describe(current_.url, ending);
    if (ending.advice == Ending::give_up) return session_.end({ending.code, ending.message});
    last_is_gone_ = ending.advice == Ending::try_others;
    if (standby_.connected()) search_at_ = link_.now + takeover_wait;
    else if (link_.now - current_.since < 2 * backoff_) back_off();
    else backoff_ = config_.min_backoff.count();
  }

  void back_off() {
    backoff_ = session_.lease.limit_backoff(backoff_);
    search_at_ = link_.now + backoff_ * std::uniform_real_distribution<>(0.5, 1)(jitter_);
    backoff_ = std::min(2 * backoff_, config_.max_backoff.count());
  }

  void start_move() {
    const bool already_there = current_.socket && current_.url == next_move_->url;
    if (already_there && greeting()) return;
    if (greeting()) disconnect("moving");
    close_candidates();
    if (attempt_ && attempt_->move) fail_move({"overtaken", overtaken});
    if (already_there) next_move_->answer.resolve(nullptr);
    else attempt_ = Attempt{{next_move_->url}, std::move(next_move_)};
    next_move_.reset();
  }

  void follow_standby() {
    const auto active = standby_.advance();
    if (!active) return;
    close_candidates();
    attempt_ = Attempt{{}, Move{active->url}};
    attempt_->is_takeover = true;
    candidates_.push_back(*active);
  }

  void advance_attempt() {
    candidates_.remove_if([this](Connection& candidate) {
      const Socket& socket = *candidate.socket;
      if (!socket.ended && (socket.opened || !overdue(candidate))) return false;
      note_failure(candidate.url, socket.ended.value_or(Ending{"unavailable", "no response within connect_timeout"}));
      candidate.close();
      return true;
    });
    for (Connection& candidate : candidates_) {
      const bool awaits_replies = link_.attached && !attempt_->is_takeover && session_.requests.awaits_replies() && link_.now < candidate.since + reply_wait;
      if (candidate.socket->opened && !awaits_replies) return greet(candidate);
    }
    auto& untried = attempt_->untried;
    if (untried.empty()) {
      if (candidates_.empty()) fail_attempt();
    } else if (candidates_.empty() || link_.now > candidates_.back().since + stagger) {
      candidates_.push_back({untried.front(), network_.dial(require_address(untried.front()), config_.token), link_.now});
      untried.pop_front();
    }
  }

  void greet(Connection& winner) {
    if (current_.socket) disconnect("moving");
    current_ = {winner.url, std::exchange(winner.socket, nullptr), link_.now};
    for (const Connection& other : candidates_) {
      if (other.socket) attempt_->untried.push_back(other.url);
    }
    close_candidates();
    session_.greet(current_.url);
  }

  void close_candidates() {
    for (Connection& candidate : candidates_) candidate.close();
    candidates_.clear();
  }

  void complete_attempt() {
    if (attempt_->move) attempt_->move->answer.resolve(nullptr);
    attempt_.reset();
    logged_.clear();
    current_.since = link_.now;
    search_at_ = 0;
    last_is_gone_ = false;
  }

  void note_failure(const std::string& url, Ending ending) {
    if (ending.code == "taken_over") return session_.end({ending.code, ending.message});
    if (ending.advice == Ending::renumbered && attempt_->renumbered.insert(url).second) return attempt_->untried.push_front(url);
    // At the start, these are mistakes. Later, the certificate may be renewed, or the broker upgraded.
    const bool needs_operator = ending.code == "bad_certificate" || ending.code == "old_broker";
    if (needs_operator && !session_.roster.ever_welcomed()) ending.advice = Ending::give_up;
    const bool permanent = ending.advice == Ending::give_up;
    if (!permanent && session_.roster.has_welcomed(url)) attempt_->may_give_up = false;
    ending.message = describe(url, ending);
    const bool is_news = logged_.insert(url + " " + ending.code).second;
    if (is_news && !config_.quiet) std::fprintf(stderr, "callboard: cannot connect to %s\n", ending.message.c_str());
    if (!attempt_->failure || permanent) attempt_->failure = ending;
    link_.last_failure = attempt_->failure->message;
  }

  void fail_attempt() {
    const Ending failure = *attempt_->failure;
    if (attempt_->move) return fail_move(failure);
    if (failure.advice == Ending::give_up && attempt_->may_give_up) session_.end({failure.code, failure.message});
    attempt_.reset();
    back_off();
  }

  void fail_move(const Ending& failure) {
    attempt_->move->answer.reject({failure.code, failure.message});
    report("stayed", attempt_->move->url, failure);
    attempt_.reset();
  }

  const Config& config_;
  Network& network_;
  Session& session_;
  Link& link_;
  Standby standby_;

  Connection current_;  // has sent hello
  double heard_at_ = 0;
  double silent_at_ = forever;
  std::size_t partial_bytes_ = 0;

  std::optional<Attempt> attempt_;
  std::list<Connection> candidates_;  // that the attempt has dialled
  std::optional<Move> next_move_;
  double search_at_ = 0;
  double backoff_ = config_.min_backoff.count();
  bool last_is_gone_ = false;
  std::set<std::string> logged_;  // failures since the last welcome
  std::minstd_rand jitter_{std::random_device{}()};
};

}  // namespace callboard::detail
