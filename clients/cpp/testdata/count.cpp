// The C++ side of BenchmarkCppNotifications: count COUNT envelope|reading.
#include <callboard/callboard.hpp>

int main(int, char** args) {
  const bool reads = std::string(args[2]) == "reading";
  callboard::Client client;
  for (int remaining = std::stoi(args[1]); remaining > 0;) {
    const callboard::Event event = client.next().value();
    if (event.is_gap()) return 1;
    if (!event.is_match()) continue;
    if (event.robot() != "r0" || (reads && event.reading().at("min") != 0.5)) return 1;
    remaining--;
  }
}
