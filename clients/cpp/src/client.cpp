// The public API. The other parts are headers, so that the JSON templates are compiled once.
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>

#include "waiter.hpp"

namespace callboard {

using detail::field;
using detail::Match;
using detail::Session;
using detail::string_field;

namespace {

Subscription subscription_of(const Json& answer) {
  Subscription subscription;
  subscription.id = string_field(answer, "id");
  for (const Json& source : field(answer, "sources")) subscription.sources.push_back(source.get<std::string>());
  subscription.robots = detail::counter_field(answer, "robots");
  subscription.warning = string_field(answer, "warning");
  return subscription;
}

// Returns the checked options, with an argument of the call as one more field.
Json subscription_with(const Json& options, const std::string& name, const std::string& argument) {
  Json fields = detail::subscription_fields(options);
  fields.emplace(name, argument);
  if (fields[name] != argument) throw detail::wrong_value(name, fields[name], "the call's first argument");
  detail::encode_checked(fields);
  return fields;
}

std::generator<Event> matches_of(detail::Engine& engine, Json request) {
  detail::Waiter waiter(engine, std::move(request));
  while (auto match = waiter.next()) co_yield std::move(*match);
}

bool holds(const Match& match) { return match.state.value_or(true); }

bool is_ended(const std::exception_ptr& uncaught) try {
  if (uncaught) std::rethrow_exception(uncaught);
  return false;
} catch (const Error& error) {
  return error.code() == "ended";
} catch (...) {
  return false;
}

// Lets the end of a run end the program with status 0. The client's thread still runs then, so no destructor may.
void exit_quietly_if_uncaught() {
  static const std::terminate_handler previous = std::set_terminate([] {
    if (is_ended(std::current_exception())) {
      std::cout.flush();
      std::ignore = std::fflush(nullptr);
      std::_Exit(EXIT_SUCCESS);
    }
    previous();
  });
}

}  // namespace

const std::string& Event::type() const { return message_->type; }
const std::string& Event::robot() const { return message_->robot; }
double Event::time() const { return message_->time; }
std::uint64_t Event::trial() const { return message_->trial; }
const Json& Event::json() const { return message_->json(); }
const Json& Event::reading() const { return message_->reading(); }
bool Event::is_match() const { return std::ranges::any_of(message_->matches, holds); }

bool Event::is_match(const std::string& subscription) const {
  return std::ranges::any_of(message_->matches, [&](const Match& match) { return match.id == subscription && holds(match); });
}

const Json& Event::values(const std::string& subscription) const {
  for (const Json& match : field(json(), "subscriptions")) {
    if (field(match, "id") == subscription) return field(match, "values");
  }
  return detail::null_json();
}

const Json& Event::values() const { return message_->matches.empty() ? detail::null_json() : values(message_->matches.front().id); }

bool Reply::ready() const { return outcome_.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }

Json Reply::get() const {
  const Json& outcome = outcome_.get();
  if (field(outcome, "code") == "ended") exit_quietly_if_uncaught();
  if (outcome.contains("code")) throw Error(string_field(outcome, "code"), string_field(outcome, "message"), field(outcome, "details"));
  return field(outcome, "result");
}

Client::Client(Config config) {
  detail::check_config(config);
  if (config.brokers.empty()) {
    const char* url = std::getenv("CALLBOARD_URL");
    config.brokers.emplace_back(url && *url ? url : "ws://127.0.0.1:8800/ws");
  }
  engine_ = std::make_unique<detail::Engine>(std::move(config));
}

Client::~Client() {
  // A forked child has no thread to join, and must leave its parent's connection alone.
  if (engine_->inherited()) std::ignore = engine_.release();
  else close();
}

Json Client::read(const std::string& robot, const std::string& expression) { return field(read_all(robot, {{"value", expression}}), "value"); }

Json Client::read_all(const std::string& robot, const std::map<std::string, std::string>& expressions) {
  const Json message = {{"op", "read"}, {"robot", robot}, {"select", expressions}};
  detail::encode_checked(message);
  const Json result = engine_->start([&](Session& session) { return session.inquiries.ask(message); }).get();
  engine_->warn_of_read(result);
  return field(result, "values");
}

Event Client::wait_until(const std::string& condition, const Json& options) {
  Json request = detail::wait_message(condition, options);
  request["once"] = true;
  if (auto match = detail::Waiter(*engine_, std::move(request)).next()) return std::move(*match);
  throw Error("timeout", "the wait ended without a match");
}

std::generator<Event> Client::watch(const std::string& condition, const Json& options) {
  return matches_of(*engine_, detail::wait_message(condition, options));
}

void Client::sleep(Seconds duration, const std::string& robot) { detail::Waiter(*engine_, detail::sleep_message(duration, robot)).next(); }

Subscription Client::subscribe(const std::string& condition, const Json& options) {
  const Json fields = subscription_with(options, "condition", condition);
  return subscription_of(engine_->start([&](Session& session) { return session.subscriptions.subscribe(fields); }).get());
}

Subscription Client::update(const std::string& id, const Json& changes) {
  const Json fields = subscription_with(changes, "id", id);
  return subscription_of(engine_->start([&](Session& session) { return session.subscriptions.change("update", fields); }).get());
}

void Client::unsubscribe(const std::string& id) {
  engine_->start([&](Session& session) { return session.subscriptions.change("unsubscribe", {{"id", id}}); }).get();
}

std::optional<Event> Client::next() { return engine_->next(detail::forever); }

std::optional<Event> Client::next(Seconds timeout) {
  if (std::isnan(timeout.count())) throw Error("bad_message", "the timeout is NaN");
  return engine_->next(timeout.count());
}

void Client::mark_handled() { engine_->mark_handled(); }

Json Client::command(const std::string& robot, const std::string& name, const Json& args, const Json& options) {
  return start_command(robot, name, args, options).get();
}

Reply Client::start_command(const std::string& robot, const std::string& name, const Json& args, const Json& options) {
  const Json message = detail::command_message(robot, name, args, options);
  return engine_->start([&](Session& session) { return session.requests.ask(message); });
}

Json Client::velocity(const std::string& robot, const Velocity& velocity) {
  Json args = {velocity.forward, velocity.sideways, velocity.turn};
  if (velocity.duration != Seconds(0)) args.push_back(velocity.duration.count());
  Json options;
  if (velocity.detach) options["detach"] = true;
  return command(robot, "velocity", args, options);
}

void Client::publish(const std::string& robot, const Json& reading, const Json& options) { start_publish(robot, reading, options).get(); }

Reply Client::start_publish(const std::string& robot, const Json& reading, const Json& options) {
  try {
    return engine_->start_publish(detail::publish_message(robot, reading, options), field(options, "confirm") != false);
  } catch (...) {
    engine_->reject_reading(robot, options);
    throw;
  }
}

Json Client::list(const std::string& what) { return std::move(list_partial(what)["items"]); }

Json Client::list_partial(const std::string& what) {
  const Json message = {{"op", "list"}, {"what", what}};
  detail::encode_checked(message);
  return engine_->start([&](Session& session) { return session.requests.ask(message); }).get();
}

void Client::move(const std::string& url) { engine_->start_move(detail::require_address(url).url()).get(); }
Json Client::state() const { return engine_->save(); }
void Client::close() { engine_->close(); }
void Client::exit_on_interrupt() { engine_->exit_on_interrupt(); }

}  // namespace callboard
