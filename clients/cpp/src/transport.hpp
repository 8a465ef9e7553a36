// WebSockets without callbacks: Network::wait does the I/O, and the caller then inspects its sockets.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace callboard::detail {

struct Address {
  bool tls = false;
  std::string authority;  // host and port, as written
  std::string host;
  std::string port;
  std::string target;

  std::string url() const { return (tls ? "wss://" : "ws://") + authority + target; }
};

// Ending is the reason why a connection has ended, or must end.
struct Ending {
  enum Advice : std::uint8_t { retry, try_others, renumbered, give_up };

  std::string code;
  std::string message;
  Advice advice = retry;
};

// Frame is one message from a broker.
struct Frame {
  std::string bytes;
  bool is_packed = false;  // otherwise it is text in valid UTF-8
};

class Socket {
 public:
  virtual ~Socket() = default;
  virtual void send(std::string text) = 0;
  // Writes the queued messages and a close frame in the background, for at most a second.
  virtual void close(const std::string& reason) = 0;
  // Returns how many bytes have arrived of a message that is not complete yet.
  virtual std::size_t partial_bytes() const = 0;

  bool opened = false;
  std::deque<Frame> received;
  std::size_t unwritten = 0;  // bytes
  std::optional<Ending> ended;
};

// Network and its sockets belong to one thread. Others may only call wake.
class Network {
 public:
  // Throws std::runtime_error if ca_file is unusable. Without one, the system's authorities apply.
  explicit Network(const std::string& ca_file);
  ~Network();

  std::shared_ptr<Socket> dial(const Address& address, const std::string& token);
  // Returns after some I/O, after wake, or after the given time.
  void wait(int milliseconds);
  void wake();
  // Waits for the sockets that are closing.
  void drain();

 private:
  struct Loop;
  std::unique_ptr<Loop> loop_;
};

}  // namespace callboard::detail
