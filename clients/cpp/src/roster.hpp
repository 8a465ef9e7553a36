#pragma once

#include <set>

#include "fields.hpp"
#include "transport.hpp"

namespace callboard::detail {

// Completes "host:port" and "http://host:port" to "ws://host:port/ws". Returns nothing for an invalid address.
inline std::optional<Address> parse_address(std::string text) {
  constexpr auto absent = std::string::npos;
  if (std::ranges::any_of(text, [](unsigned char byte) { return byte <= ' ' || byte > '~' || byte == '#'; })) return {};
  Address address;
  const auto scheme_end = text.find("://");
  if (scheme_end != absent) {
    const std::string scheme = text.substr(0, scheme_end);
    address.tls = scheme == "wss" || scheme == "https";
    if (!address.tls && scheme != "ws" && scheme != "http") return {};
    text.erase(0, scheme_end + 3);
  }
  address.authority = text.substr(0, text.find_first_of("/?"));
  address.target = text.substr(address.authority.size());
  const std::string path = address.target.substr(0, address.target.find('?'));
  if (path.size() <= 1) address.target.replace(0, path.size(), "/ws");

  const auto colon = address.authority.find_last_of(":]");
  const bool has_port = colon != absent && address.authority[colon] == ':';
  address.host = address.authority.substr(0, has_port ? colon : absent);
  address.port = address.tls ? "443" : "80";
  if (has_port) address.port = address.authority.substr(colon + 1);
  const bool bracketed = address.host.size() > 2 && address.host.front() == '[' && address.host.back() == ']';
  if (bracketed) address.host = address.host.substr(1, address.host.size() - 2);
  if (address.host.empty() || address.host.find_first_of(bracketed ? "@[]" : "@[]:") != absent) return {};
  const bool numeric_port = !address.port.empty() && address.port.size() <= 5 && address.port.find_first_not_of("0123456789") == absent;
  if (!numeric_port || std::stoi(address.port) > 65535) return {};
  return address;
}

// The query may contain a token.
inline std::string without_query(const std::string& url) { return url.substr(0, url.find('?')); }

inline Address require_address(const std::string& text) {
  auto address = parse_address(text);
  if (!address) throw Error("bad_message", "invalid broker address \"" + without_query(text) + "\"; expected ws://HOST:PORT/ws or wss://HOST:PORT/ws");
  return *address;
}

// Roster knows the configured brokers, those that the last welcome named, and the terms of standby pairs.
class Roster {
 public:
  explicit Roster(const Config& config) : tls_only_(!config.token.empty()), terms_(field(config.resume, "terms")) {
    for (const std::string& text : config.brokers) {
      const Address address = require_address(text);
      configured_.push_back(address.url());
      tls_only_ &= address.tls;
    }
  }

  const Json& terms() const { return terms_; }
  std::uint64_t term(const std::string& url) const { return counter_field(terms_, without_query(url)); }
  bool has_welcomed(const std::string& url) const { return welcomed_.contains(url); }
  bool allows(const Address& address) const { return address.tls || !tls_only_; }
  bool ever_welcomed() const { return !welcomed_.empty(); }

  void attach(const std::string& url, const Json& welcome) {
    last_ = url;
    if (welcomed_.size() < max_brokers) welcomed_.insert(url);
    advertised_ = usable_urls(field(welcome, "brokers"));
    sides_ = usable_urls(field(welcome, "sides"));
    observe_term(welcome);
  }

  void observe_term(const Json& message) {
    const std::uint64_t newest = counter_field(message, "term");
    if (newest == 0) return;
    if (terms_.size() > max_brokers) terms_.clear();
    terms_[without_query(last_)] = std::max(newest, term(last_));
    for (const std::string& url : sides_) terms_[without_query(url)] = std::max(newest, term(url));
  }

  // Returns the other side of the last broker's pair, or "".
  std::string other_side() const {
    for (const std::string& url : sides_) {
      if (url != last_) return url;
    }
    return "";
  }

  // Returns the URLs to try. The last broker comes first, or last if it is known to be gone.
  std::deque<std::string> order(bool last_is_gone) const {
    std::deque<std::string> urls;
    for (const auto* group : {&configured_, &advertised_}) {
      for (const std::string& url : *group) {
        if (url != last_ && !std::ranges::contains(urls, url)) urls.push_back(url);
      }
    }
    if (last_.empty()) return urls;
    if (last_is_gone) urls.push_back(last_);
    else urls.push_front(last_);
    return urls;
  }

 private:
  static constexpr std::size_t max_brokers = 256;

  std::vector<std::string> usable_urls(const Json& brokers) const {
    std::vector<std::string> urls;
    for (const Json& broker : brokers) {
      const auto address = parse_address(string_field(broker, "url"));
      if (address && allows(*address) && urls.size() < max_brokers) urls.push_back(address->url());
    }
    return urls;
  }

  bool tls_only_;  // a token that was configured for TLS never travels without it
  Json terms_;     // by URL
  std::vector<std::string> configured_;
  std::vector<std::string> advertised_;
  std::vector<std::string> sides_;
  std::set<std::string> welcomed_;
  std::string last_;
};

}  // namespace callboard::detail
