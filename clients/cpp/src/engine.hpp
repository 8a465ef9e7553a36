#pragma once

#include <pthread.h>

#include <atomic>
#include <condition_variable>
#include <csignal>
#include <thread>

#include "roamer.hpp"

namespace callboard::detail {

inline double monotonic_seconds() { return Seconds(std::chrono::steady_clock::now().time_since_epoch()).count(); }

inline std::string random_id() {
  std::random_device random;
  std::string id = "cpp-";
  for (int count = 0; count < 16; count++) id += "0123456789abcdef"[random() % 16];
  return id;
}

// Returns a number that changes in a forked child. Unlike getpid, it needs no system call.
inline int fork_depth() {
  static std::atomic<int> depth{0};
  [[maybe_unused]] static const int registered = pthread_atfork(nullptr, nullptr, [] { depth++; });
  return depth;
}

// Set by the handler of Engine::exit_on_interrupt.
inline std::atomic<bool> was_interrupted{false};

// Engine runs the network thread. One mutex guards the session, the roamer and the flags.
class Engine {
 public:
  explicit Engine(Config config)
      : config_(std::move(config)),
        network_(open_network(config_.ca_file)),
        session_(config_, random_id(), random_id(), monotonic_seconds()),
        roamer_(config_, network_, session_),
        thread_([this] { run(); }) {}

  bool inherited() const { return fork_depth() != fork_depth_; }

  bool is_quiet() const { return config_.quiet; }

  std::string name_wait() {
    const auto lock = enter();
    wait_count_++;
    return std::format("{}-{}", session_.lease.name(), wait_count_);
  }

  void warn_of_read(const Json& result) {
    const auto lock = enter();
    session_.read_warnings.print_new(result);
  }

  void note_lateness(double waited) {
    const auto lock = enter();
    session_.inbox.note_lateness(waited);
  }

  void exit_on_interrupt() {
    const auto lock = enter();
    exits_on_interrupt_ = true;
    std::signal(SIGINT, [](int) { was_interrupted = true; });
  }

  // Applies a call to the session, and has the network thread send its messages.
  template <class Call>
  Reply start(Call call) {
    const auto lock = enter();
    throw_if_ended();
    network_.wake();
    return call(session_);
  }

  Reply start_move(const std::string& url) {
    return start([&](Session&) { return roamer_.request_move(url); });
  }

  Reply start_publish(Json message, bool confirm) {
    auto lock = enter();
    auto reading = session_.publisher.prepare(std::move(message), confirm);
    while (!session_.ended && !session_.publisher.has_room(reading)) {
      if (session_.link.timed_out(reading.issued)) throw session_.link.unreachable("the reading was not sent");
      advanced_.wait(lock);
    }
    throw_if_ended();
    network_.wake();
    return session_.publisher.send(std::move(reading));
  }

  void reject_reading(const std::string& robot, const Json& options) {
    auto lock = enter();
    if (session_.ended) return;  // a publisher's events end with the connection
    session_.publisher.reject(robot, options);
    network_.wake();
  }

  std::optional<Event> next(double timeout) {
    constexpr double longest_wait = 3600;  // s; a much longer one overflows the clock
    auto lock = enter();
    const double deadline = session_.link.now + timeout;
    session_.inbox.listen();
    finish_event();
    while (!session_.ended && session_.inbox.empty()) {
      const double remaining = deadline - monotonic_seconds();
      if (remaining <= 0) return {};
      readable_.wait_for(lock, Seconds(std::min(remaining, longest_wait)));
    }
    if (session_.ended && session_.ended->code() == "closed") return {};
    if (session_.inbox.empty()) throw_if_ended();
    return Event(session_.inbox.take());
  }

  void mark_handled() {
    const auto lock = enter();
    finish_event();
  }

  Json save() {
    const auto lock = enter();
    return session_.save();
  }

  void close() {
    {
      const auto lock = enter();
      is_closing_ = true;
    }
    network_.wake();
    std::call_once(joined_, [this] { thread_.join(); });
  }

 private:
  static constexpr int tick_milliseconds = 20;

  static Network open_network(const std::string& ca_file) {
    try {
      return Network(ca_file);
    } catch (const std::runtime_error& error) {
      if (ca_file.empty()) throw Error("unavailable", error.what());
      throw Error("bad_certificate", "cannot read certificates from ca_file \"" + ca_file + "\": " + error.what());
    }
  }

  std::unique_lock<std::mutex> enter() {
    if (inherited()) throw Error("closed", "the client belongs to the parent process; create another after fork");
    std::unique_lock lock(mutex_);
    session_.link.now = monotonic_seconds();
    return lock;
  }

  void throw_if_ended() const {
    if (session_.ended) throw Error(*session_.ended);
  }

  void finish_event() {
    const bool was_empty = session_.link.outbox.empty();
    session_.inbox.mark_handled();
    if (was_empty && !session_.link.outbox.empty()) network_.wake();
  }

  // Completes the closing handshakes before next or a waiting call reports the close: the program may then exit,
  // and a broker that misses the close frame keeps the session of a random ID. The caller holds the mutex.
  void stop() {
    roamer_.close_connections();
    network_.drain();
    if (exits_on_interrupt_) restore_interrupt();
    session_.end({"closed", "the client is closed"});
    roamer_.reject_moves(*session_.ended);
  }

  // Ends the process if it was interrupted, before a call can report the close.
  static void restore_interrupt() {
    std::signal(SIGINT, SIG_DFL);
    if (was_interrupted) std::raise(SIGINT);
  }

  // Reports whether the session continues.
  bool advance() {
    auto lock = enter();
    is_closing_ |= exits_on_interrupt_ && was_interrupted;
    if (!is_closing_ && !session_.ended) roamer_.advance();
    const bool ended = is_closing_ || session_.ended.has_value();
    if (ended) stop();
    const bool readable = ended || !session_.inbox.empty();
    lock.unlock();
    if (readable) readable_.notify_all();
    advanced_.notify_all();
    return !ended;
  }

  void run() {
    try {
      while (advance()) network_.wait(tick_milliseconds);
    } catch (const std::exception& error) {
      auto lock = enter();
      session_.end({"unavailable", std::string("the client's thread failed: ") + error.what()});
      lock.unlock();
      advance();
    }
  }

  const Config config_;
  const int fork_depth_ = fork_depth();
  Network network_;
  Session session_;
  Roamer roamer_;
  bool is_closing_ = false;
  bool exits_on_interrupt_ = false;
  std::uint64_t wait_count_ = 0;
  std::mutex mutex_;
  std::condition_variable readable_;
  std::condition_variable advanced_;
  std::once_flag joined_;
  std::thread thread_;
};

}  // namespace callboard::detail
