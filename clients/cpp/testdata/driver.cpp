// The driver of clients/conformance. Each call that waits gets a thread.
#include <sys/wait.h>
#include <unistd.h>

#include <condition_variable>
#include <iostream>
#include <thread>

#include <callboard/callboard.hpp>

#ifdef BOOST_CONFIG_HPP
#error The public header must not include Boost.
#endif

namespace {

using callboard::Error;
using callboard::Json;
using callboard::Seconds;

void print(const Json& value) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::cout << value.dump() << std::endl;
}

Json extract(Json& args, const char* name) {
  Json value = args[name];
  args.erase(name);
  return value;
}

callboard::Config config_of(const Json& given) {
  callboard::Config config;
  config.brokers = given.at("brokers").get<std::vector<std::string>>();
  config.client = given.value("client", "");
  config.token = given.value("token", "");
  config.ca_file = given.value("ca_file", "");
  config.anonymous = given.value("anonymous", false);
  if (given.contains("resume")) config.resume = given["resume"];
  config.min_backoff = Seconds(given.at("backoff")[0].get<double>());
  config.max_backoff = Seconds(given.at("backoff")[1].get<double>());
  config.timeout = Seconds(given.value("timeout", 3600.0));
  config.connect_timeout = Seconds(given.value("connect_timeout", config.connect_timeout.count()));
  config.ack_delay = Seconds(given.value("ack_delay", config.ack_delay.count()));
  config.ack_count = given.value("ack_count", config.ack_count);
  config.queue_count = given.value("queue_count", config.queue_count);
  config.queue_bytes = given.value("queue_bytes", config.queue_bytes);
  return config;
}

Json describe(const callboard::Subscription& subscription) {
  return {{"id", subscription.id}, {"sources", subscription.sources}, {"robots", subscription.robots}, {"warning", subscription.warning}};
}

Json describe(const callboard::Event& match) { return {{"robot", match.robot()}, {"time", match.time()}, {"values", match.values()}}; }

callboard::Velocity velocity_of(const Json& args) {
  return {.forward = args.value("forward", 0.0), .turn = args.value("turn", 0.0), .sideways = args.value("sideways", 0.0),
          .duration = Seconds(args.value("duration", 0.0)), .detach = args.value("detach", false)};
}

void print_event(const callboard::Event& event) {
  Json fields = event.json();
  fields["event"] = event.type();
  fields["is_match"] = event.is_match();
  fields["near"] = {{"is_match", event.is_match("near")}, {"values", event.values("near")}};
  fields["reading"] = event.reading();
  print(fields);
}

void restore_filler(Json& value, const std::string& filler) {
  if (value == "$filler") value = filler;
  if (!value.is_structured()) return;
  for (Json& child : value) restore_filler(child, filler);
}

// Parsing the megabyte of a script's $huge would take seconds under a sanitizer.
Json parse_action(std::string line) {
  const std::string filler(1 << 20, 'x');
  const auto start = line.find(filler);
  if (start != std::string::npos) line.replace(start, filler.size(), "$filler");
  Json action = Json::parse(line);
  restore_filler(action, filler);
  return action;
}

class Driver {
 public:
  explicit Driver(const Json& given) : client_(config_of(given)) {
    if (given.value("listen", true)) start_listening();
  }

  ~Driver() {
    set_held(false);
    client_.close();
    for (std::thread& thread : threads_) thread.join();
  }

  void perform(const Json& line) {
    if (line.at("do") == "after_close") {
      client_.close();
      for (const Json& later : line.at("args").at("calls")) perform(later);
      return;
    }
    std::function<Json()> result;
    try {
      result = start(line.at("do"), line.at("args"));
    } catch (const Error& error) {
      return print_error(line.at("tag"), error);
    }
    threads_.emplace_back([result, tag = line.at("tag")] {
      try {
        print({{"result", tag}, {"value", result()}});
      } catch (const Error& error) {
        print_error(tag, error);
      }
    });
  }

 private:
  static void print_error(const Json& tag, const Error& error) {
    Json fields = error.details();
    fields["code"] = error.code();
    fields["message"] = error.what();
    print({{"result", tag}, {"error", fields}});
  }

  // Commands start on the main thread, which keeps them in order.
  std::function<Json()> start(const std::string& action, Json args) {
    if (action == "lock_out") args["name"] = "hold";
    if (action == "command" || action == "change_hold" || action == "lock_out") {
      const std::string robot = extract(args, "robot");
      const std::string name = extract(args, "name");
      const Json arguments = extract(args, "args");
      return [reply = client_.start_command(robot, name, arguments, args)] { return reply.get(); };
    }
    if (action == "listen") start_listening();
    if (action == "hold" || action == "release") set_held(action == "hold");
    return [this, action, args] { return call(action, args); };
  }

  Json call(const std::string& action, Json args) {
    if (action == "subscribe") return describe(client_.subscribe(args["condition"], args));
    if (action == "update") return describe(client_.update(args["id"], args));
    if (action == "read") return args.contains("select") ? client_.read_all(args["robot"], args["select"]) : client_.read(args["robot"], args["expression"]);
    if (action == "wait_until" || action == "watch") return wait(action, args);
    if (action == "velocity") return client_.velocity(args["robot"], velocity_of(args));
    if (action == "stop_robot") return client_.stop(args["robot"]);
    if (action == "sleep") {
      client_.sleep(Seconds(args["seconds"].get<double>()), args.value("robot", ""));
      return {};
    }
    if (action == "list") return client_.list(args["what"]);
    if (action == "list_partial") return client_.list_partial(args["what"]);
    if (action == "poll") return client_.next(Seconds(args["timeout"].get<double>())).has_value();
    if (action == "fork") return is_refused_in_child();
    if (action == "request") throw Error("bad_message", "the C++ library has no tasks");
    if (action == "unsubscribe") client_.unsubscribe(args["id"]);
    if (action == "move") client_.move(args["url"]);
    if (action == "publish" || action == "stream") publish(args);
    if (action == "take") take(args["count"], args["way"]);
    const std::lock_guard lock(handling_);
    if (action == "close") client_.close();
    return action == "state" ? client_.state() : Json();
  }

  Json wait(const std::string& action, Json args) {
    const std::string condition = extract(args, "condition");
    if (action == "wait_until") return describe(client_.wait_until(condition, args));
    const Json count = extract(args, "count");
    Json matches = Json::array();
    for (const auto& match : client_.watch(condition, args)) {
      matches.push_back(describe(match));
      if (matches.size() == count) break;
    }
    return matches;
  }

  void publish(Json args) {
    const std::string robot = extract(args, "robot");
    const Json count = extract(args, "count");
    Json reading = extract(args, "reading");
    for (const Json& range : extract(args, "ranges")) reading["ranges"].push_back(std::stod(range.get<std::string>()));
    if (count.is_null()) return client_.publish(robot, reading, args);
    std::vector<callboard::Reply> confirmations;
    for (int time = 1; time <= count.get<int>(); time++) {
      args["time"] = time;
      confirmations.push_back(client_.start_publish(robot, reading, args));
    }
    for (auto& confirmation : confirmations) confirmation.get();
    if (!confirmations.back().ready()) throw Error("test", "an answered reply is not ready");
  }

  // To the library, a loop that throws is one that never marks its last event.
  void take(int count, const std::string& way) {
    while (count > 0) {
      const auto event = way == "poll" ? client_.next(Seconds(0)) : client_.next();
      if (!event) continue;
      print_event(*event);
      if (event->is_notification() || event->is_gap()) count--;
    }
    if (way == "leave") client_.mark_handled();
  }

  bool is_refused_in_child() {
    const pid_t child = fork();
    if (child == 0) {
      try {
        client_.next();
      } catch (const Error&) {
        client_.~Client();
        _exit(0);
      }
      _exit(1);
    }
    int status = 1;
    waitpid(child, &status, 0);
    return status == 0;
  }

  void set_held(bool held) {
    const std::lock_guard lock(handling_);
    held_ = held;
    released_.notify_all();
  }

  void start_listening() {
    threads_.emplace_back([this] {
      try {
        while (const auto event = client_.next()) {
          std::unique_lock lock(handling_);
          print_event(*event);
          released_.wait(lock, [this] { return !held_; });
          client_.mark_handled();
        }
        print({{"end", ""}});
      } catch (const Error& error) {
        print({{"end", error.code()}});
      }
    });
  }

  callboard::Client client_;
  std::mutex handling_;
  std::condition_variable released_;
  bool held_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace

int main() try {
  std::ios::sync_with_stdio(false);
  std::cin.tie(nullptr);
  std::string line;
  std::getline(std::cin, line);
  Driver driver(Json::parse(line));
  while (std::getline(std::cin, line)) driver.perform(parse_action(line));
} catch (const Error& error) {
  print({{"end", error.code()}});
}
