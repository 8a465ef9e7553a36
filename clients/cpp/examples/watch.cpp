// Prints each robot that comes close to an obstacle, until Ctrl-C.
#include <atomic>
#include <csignal>
#include <iostream>

#include <callboard/callboard.hpp>

std::atomic<bool> interrupted{false};

int main() try {
  callboard::Client client;
  client.subscribe("laser.front < 0.8", {{"trigger", "rising"}});
  std::signal(SIGINT, [](int) { interrupted = true; });
  while (!interrupted) {
    const auto event = client.next(std::chrono::milliseconds(100));
    if (event && event->is_match()) std::cout << event->robot() << '\n';
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
