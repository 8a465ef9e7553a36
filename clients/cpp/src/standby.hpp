#pragma once

#include <utility>

#include "session.hpp"

namespace callboard::detail {

struct Connection {
  std::string url;
  std::shared_ptr<Socket> socket;  // null if there is no connection
  double since = 0;                // the start of its current phase: dialling, greeting or attached

  void close(const std::string& reason = "") {
    if (socket) socket->close(reason);
    socket.reset();
  }

  Frame take_message() const {
    Frame frame = std::move(socket->received.front());
    socket->received.pop_front();
    return frame;
  }
};

// Standby keeps a connection to the other side of a broker pair, until that side becomes active.
class Standby {
 public:
  Standby(const Config& config, Network& network, const Session& session) : config_(config), network_(network), session_(session) {}

  bool connected() const { return connection_.socket && greeted_; }
  void close() { connection_.close(); }

  // Returns the connection once its side has taken over.
  std::optional<Connection> advance() {
    const double now = session_.link.now;
    const std::string url = session_.roster.other_side();
    if (url != connection_.url) {
      close();
      connection_.url = url;
      backoff_ = 0;
    }
    if (!connection_.socket) {
      if (url.empty() || now < connection_.since + backoff_) return {};
      connection_ = {url, network_.dial(require_address(url), config_.token), now};
      greeted_ = false;
      backoff_ = std::clamp(2 * backoff_, config_.min_backoff.count(), config_.max_backoff.count());
    }
    Socket& socket = *connection_.socket;
    if (socket.ended || (!socket.opened && now > connection_.since + config_.connect_timeout.count())) {
      close();
      return {};
    }
    if (socket.opened && !greeted_) {
      Json hello = session_.basic_hello(url);
      hello["standby"] = true;
      socket.send(hello.dump());
      greeted_ = true;
    }
    if (!became_active()) return {};
    return Connection{url, std::exchange(connection_.socket, nullptr), now};
  }

 private:
  bool became_active() {
    try {
      while (!connection_.socket->received.empty()) {
        const MessagePtr message = decode(connection_.take_message());
        if (message->type == "active" && counter_field(message->fields, "term") >= session_.roster.term(connection_.url)) return true;
      }
    } catch (const Error&) {
      close();
    }
    return false;
  }

  const Config& config_;
  Network& network_;
  const Session& session_;
  Connection connection_;
  bool greeted_ = false;
  double backoff_ = 0;
};

}  // namespace callboard::detail
