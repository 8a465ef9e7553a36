#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

namespace callboard::detail {

// Resolver looks up each host name on a thread of its own. getaddrinfo cannot be cancelled, so
// nobody waits for those threads. Callers that ask for the same name share one look-up.
class Resolver {
 public:
  using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;
  using Handler = std::function<void(boost::system::error_code, const Endpoints&)>;

  explicit Resolver(boost::asio::io_context& context) : context_(context) { mailbox_->owner = this; }
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  ~Resolver() {
    const std::lock_guard lock(mailbox_->mutex);
    mailbox_->owner = nullptr;
  }

  // The context runs the handler later.
  void resolve(const std::string& host, const std::string& port, Handler handler) {
    const Name name{host, port};
    std::vector<Handler>& handlers = waiting_[name];
    handlers.push_back(std::move(handler));
    if (handlers.size() > 1) return;
    try {
      std::thread(look_up, name, mailbox_).detach();
    } catch (const std::system_error& error) {
      post_result(name, {error.code().value(), boost::system::system_category()}, {});
    }
  }

 private:
  using Name = std::pair<std::string, std::string>;  // host and port

  // Mailbox outlives the resolver while a look-up runs.
  struct Mailbox {
    std::mutex mutex;
    Resolver* owner = nullptr;
  };

  static void look_up(const Name& name, const std::shared_ptr<Mailbox>& mailbox) {
    boost::system::error_code error;
    Endpoints endpoints;
    try {
      boost::asio::io_context context;
      const auto found = boost::asio::ip::tcp::resolver(context).resolve(name.first, name.second);
      endpoints.assign(found.begin(), found.end());
    } catch (const boost::system::system_error& failure) {
      error = failure.code();
    }
    const std::lock_guard lock(mailbox->mutex);
    if (mailbox->owner != nullptr) mailbox->owner->post_result(name, error, endpoints);
  }

  void post_result(const Name& name, boost::system::error_code error, const Endpoints& endpoints) {
    boost::asio::post(context_, [this, name, error, endpoints] {
      const auto entry = waiting_.extract(name);
      for (const Handler& handler : entry.mapped()) handler(error, endpoints);
    });
  }

  boost::asio::io_context& context_;
  std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  std::map<Name, std::vector<Handler>> waiting_;  // belongs to the context's thread
};

}  // namespace callboard::detail
