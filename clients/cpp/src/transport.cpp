// The only translation unit that includes Boost, which is slow to compile.
#include "transport.hpp"

#include <functional>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/websocket/stream.hpp>

#include "resolver.hpp"

namespace callboard::detail {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace websocket = beast::websocket;
using asio::ip::tcp;
using beast::error_code;
using Executor = asio::io_context::executor_type;
using TcpSocket = asio::basic_stream_socket<tcp, Executor>;
using Completion = std::function<void(error_code, std::size_t)>;

constexpr const char* subprotocol = "callboard.v1";
constexpr const char* packed_subprotocol = "callboard.v1.packed";
constexpr std::size_t max_message = std::size_t{64} << 20;
constexpr int max_handlers_per_wait = 256;
constexpr std::chrono::seconds close_timeout{1};

// Stream is TCP with optional TLS, so that Beast is instantiated once. It reads ahead, because
// Beast asks for only 1,536 bytes at a time.
class Stream {
 public:
  using executor_type = Executor;

  explicit Stream(const Executor& executor) : socket(executor) {}
  executor_type get_executor() { return socket.get_executor(); }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler handler) {
    if (unread_.size() > 0) {
      asio::post(get_executor(), [handler = std::move(handler), size = take(buffers)]() mutable { handler(error_code{}, size); });
      return;
    }
    auto shared = std::make_shared<Handler>(std::move(handler));
    fill([this, buffers, shared](error_code error, std::size_t size) {
      unread_ = asio::buffer(input_, size);
      (*shared)(error, take(buffers));
    });
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler handler) {
    output_.resize(asio::buffer_size(buffers));
    asio::buffer_copy(asio::buffer(output_), buffers);
    auto shared = std::make_shared<Handler>(std::move(handler));
    flush([shared](error_code error, std::size_t size) { (*shared)(error, size); });
  }

  void close() {
    error_code ignored;
    socket.close(ignored);
  }

  TcpSocket socket;
  std::optional<asio::ssl::stream<TcpSocket&>> tls;

 private:
  template <class Buffers>
  std::size_t take(const Buffers& buffers) {
    const std::size_t size = asio::buffer_copy(buffers, unread_);
    unread_ += size;
    return size;
  }

  void fill(Completion done) {
    if (tls) tls->async_read_some(asio::buffer(input_), std::move(done));
    else socket.async_read_some(asio::buffer(input_), std::move(done));
  }

  void flush(Completion done) {
    if (tls) tls->async_write_some(asio::buffer(output_), std::move(done));
    else socket.async_write_some(asio::buffer(output_), std::move(done));
  }

  std::array<char, 65536> input_{};
  asio::const_buffer unread_;
  std::string output_;
};

// Beast finds these two by their names.
void beast_close_socket(Stream& stream) { stream.close(); }

template <class Handler>
void async_teardown(beast::role_type /*role*/, Stream& stream, Handler handler) {
  stream.close();
  asio::post(stream.get_executor(), [handler = std::move(handler)]() mutable { handler(error_code{}); });
}

class WebSocket final : public Socket, public std::enable_shared_from_this<WebSocket> {
 public:
  WebSocket(asio::io_context& context, Address address, const std::string& token)
      : address_(std::move(address)), close_timer_(context), stream_(context.get_executor()) {
    stream_.read_message_max(max_message);
    stream_.auto_fragment(false);
    stream_.set_option(websocket::stream_base::decorator([token](websocket::request_type& request) {
      request.set(beast::http::field::sec_websocket_protocol, std::string(packed_subprotocol) + ", " + subprotocol);
      if (!token.empty()) request.set(beast::http::field::authorization, "Bearer " + token);
    }));
  }

  void start(asio::ssl::context& authorities, Resolver& resolver) {
    error_code not_numeric;
    const auto numeric = asio::ip::make_address(address_.host, not_numeric);
    if (address_.tls && !require_certificate(authorities, !not_numeric)) return end({"bad_certificate", "no certificate can have this host name"});
    if (!not_numeric) return connect({tcp::endpoint(numeric, static_cast<unsigned short>(std::stoi(address_.port)))});
    resolver.resolve(address_.host, address_.port, [weak = weak_from_this()](error_code error, const std::vector<tcp::endpoint>& found) {
      const auto self = weak.lock();
      if (self && self->succeeded(error)) self->connect(found);
    });
  }

  void send(std::string text) override {
    if (ended || close_reason_) return;
    unwritten += text.size();
    unsent_.push_back(std::move(text));
    if (unsent_.size() == 1) write_next();
  }

  void close(const std::string& reason) override {
    if (ended || close_reason_) return;
    if (!opened) return end({});
    close_reason_ = reason;
    close_timer_.expires_after(close_timeout);
    close_timer_.async_wait([self = shared_from_this()](error_code) { self->end({}); });
    if (unsent_.empty()) write_next();
  }

  std::size_t partial_bytes() const override { return buffer_.size(); }

 private:
  bool require_certificate(asio::ssl::context& authorities, bool numeric) {
    Stream& stream = stream_.next_layer();
    SSL* tls = stream.tls.emplace(stream.socket, authorities).native_handle();
    const char* host = address_.host.c_str();
    SSL_set_verify(tls, SSL_VERIFY_PEER, nullptr);
    SSL_set_min_proto_version(tls, TLS1_2_VERSION);
    if (numeric) return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), host) == 1;
    return SSL_set1_host(tls, host) == 1 && SSL_set_tlsext_host_name(tls, host) == 1;
  }

  void connect(const std::vector<tcp::endpoint>& endpoints) {
    asio::async_connect(stream_.next_layer().socket, endpoints, [self = shared_from_this()](error_code error, const tcp::endpoint&) {
      if (!self->succeeded(error)) return;
      self->stream_.next_layer().socket.set_option(tcp::no_delay(true), error);
      if (self->address_.tls) self->start_tls();
      else self->upgrade();
    });
  }

  void start_tls() {
    stream_.next_layer().tls->async_handshake(asio::ssl::stream_base::client, [self = shared_from_this()](error_code error) {
      const long verdict = SSL_get_verify_result(self->stream_.next_layer().tls->native_handle());
      if (verdict != X509_V_OK) self->end({"bad_certificate", std::string("the TLS certificate was rejected: ") + X509_verify_cert_error_string(verdict)});
      else if (error) self->end({"unavailable", "the TLS handshake failed: " + error.message()});
      else if (!self->ended) self->upgrade();
    });
  }

  void upgrade() {
    stream_.async_handshake(response_, address_.authority, address_.target, [self = shared_from_this()](error_code error) { self->upgraded(error); });
  }

  void upgraded(error_code error) {
    if (error == websocket::error::upgrade_declined) {
      const unsigned status = response_.result_int();
      const std::string message = "the server answered with HTTP status " + std::to_string(status);
      if (status == 401) return end({"unauthorized", message + ": the token is missing or unknown", Ending::give_up});
      if (status == 403) return end({"forbidden", message, Ending::give_up});
      return end({"unavailable", message});
    }
    if (!succeeded(error)) return;
    if (!broker_chose(packed_subprotocol) && !broker_chose(subprotocol)) {
      return end({"unavailable", "the server lacks the subprotocol callboard.v1: is this a Callboard broker?"});
    }
    opened = true;
    read_next();
  }

  bool broker_chose(const char* name) const { return response_[beast::http::field::sec_websocket_protocol] == name; }

  void read_next() {
    stream_.async_read(buffer_, [self = shared_from_this()](error_code error, std::size_t size) {
      if (!self->succeeded(error)) return;
      const bool is_binary = self->stream_.got_binary();
      if (is_binary && !self->broker_chose(packed_subprotocol)) return self->end({"bad_message", "the broker sent a binary message, expected text"});
      const auto* bytes = static_cast<const char*>(self->buffer_.data().data());
      if (!self->close_reason_) self->received.push_back({std::string(bytes, size), is_binary});
      self->buffer_.clear();
      self->read_next();
    });
  }

  void write_next() {
    if (unsent_.empty()) {
      if (!close_reason_) return;
      const websocket::close_reason reason(websocket::close_code::normal, *close_reason_);
      return stream_.async_close(reason, [self = shared_from_this()](error_code) { self->end({}); });
    }
    stream_.async_write(asio::buffer(unsent_.front()), [self = shared_from_this()](error_code error, std::size_t) {
      if (!self->succeeded(error)) return;
      self->unwritten -= self->unsent_.front().size();
      self->unsent_.pop_front();
      self->write_next();
    });
  }

  bool succeeded(error_code error) {
    if (error == websocket::error::closed) {
      end({"unavailable", std::string("the broker closed the connection: ") + stream_.reason().reason.c_str(), Ending::try_others});
    } else if (error) {
      end({"unavailable", error.message()});
    }
    return !ended;
  }

  void end(Ending ending) {
    if (!ended) ended = std::move(ending);
    close_timer_.cancel();
    stream_.next_layer().close();
  }

  Address address_;
  asio::steady_timer close_timer_;
  websocket::stream<Stream, false> stream_;
  websocket::response_type response_;
  beast::flat_buffer buffer_;
  std::deque<std::string> unsent_;  // the first is being written
  std::optional<std::string> close_reason_;
};

}  // namespace

struct Network::Loop {
  asio::ssl::context authorities{asio::ssl::context::tls_client};
  bool authorities_loaded = false;
  asio::io_context context{1};
  asio::executor_work_guard<Executor> work{context.get_executor()};
  Resolver resolver{context};
};

Network::Network(const std::string& ca_file) : loop_(std::make_unique<Loop>()) {
  if (ca_file.empty()) return;
  loop_->authorities.load_verify_file(ca_file);
  loop_->authorities_loaded = true;
}

Network::~Network() = default;

std::shared_ptr<Socket> Network::dial(const Address& address, const std::string& token) {
  if (address.tls && !loop_->authorities_loaded) {
    loop_->authorities.set_default_verify_paths();
    loop_->authorities_loaded = true;
  }
  auto socket = std::make_shared<WebSocket>(loop_->context, address, token);
  socket->start(loop_->authorities, loop_->resolver);
  return socket;
}

void Network::wait(int milliseconds) {
  loop_->context.run_one_for(std::chrono::milliseconds(milliseconds));
  for (int count = 0; count < max_handlers_per_wait; count++) {
    if (loop_->context.poll_one() == 0) return;
  }
}

void Network::wake() {
  asio::post(loop_->context, [] {});
}

void Network::drain() {
  loop_->work.reset();
  loop_->context.run_for(close_timeout);
}

}  // namespace callboard::detail
