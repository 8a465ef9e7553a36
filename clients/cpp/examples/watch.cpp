// Prints each robot that comes close to an obstacle, until Ctrl-C.
#include <atomic>
#include <csignal>
#include <iostream>

#include <callboard/callboard.hpp>

std::atomic<bool> interrupted{false};

int main() try {
  callboard::Client client;
  const auto near = client.subscribe("laser.min < 0.35", {{"trigger", "rising"}, {"select", {{"min", "laser.min"}}}});
  std::signal(SIGINT, [](int) { interrupted = true; });
  while (!interrupted) {
    const auto event = client.next(std::chrono::milliseconds(100));
    if (event && event->is_match()) {
      std::cout << event->robot() << ' ' << event->time() << ' ' << event->values(near.id).at("min") << '\n' << std::flush;
    }
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
