// The program of BenchmarkCppRepeatedSubscriptions: repeat COUNT named|unnamed.
#include <callboard/callboard.hpp>

int main(int, char** args) {
  const int count = std::stoi(args[1]);
  const bool named = std::string(args[2]) == "named";
  callboard::Config config;
  config.resume = {{"client", "me"}, {"session", "one"}, {"attachment", 1}};
  for (int number = 0; number < count; number++) {
    const std::string text = std::to_string(number);
    config.resume["subscriptions"].push_back({{"id", "s" + text}, {"condition", "position.x > " + text}});
  }
  callboard::Client client(config);
  for (const callboard::Json& saved : config.resume["subscriptions"]) {
    callboard::Json options = callboard::Json::object();
    if (named) options["id"] = saved["id"];
    if (client.subscribe(saved["condition"], options).id != saved["id"]) return 1;
  }
}
