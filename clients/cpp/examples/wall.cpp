// Drives r0 until a wall is near, turns, and prints where it is. It then reports
// each robot that comes close to an obstacle, until Ctrl-C.
#include <iostream>

#include <callboard/callboard.hpp>

using namespace std::chrono_literals;

int main() try {
  callboard::Client client;
  client.exit_on_interrupt();
  client.velocity("r0", {.forward = 0.3});
  client.wait_until("laser.front < 0.5", {{"robot", "r0"}, {"timeout", 30}});
  client.velocity("r0", {.turn = 0.5});
  client.sleep(2s, "r0");
  client.stop("r0");
  std::cout << client.read("r0", "position.x") << '\n' << std::flush;
  for (const auto& match : client.watch("sonar.min < 0.4", {{"trigger", "rising"}, {"select", {{"near", "sonar.min"}}}})) {
    std::cout << match.robot() << ' ' << match.values().at("near") << '\n' << std::flush;
  }
} catch (const callboard::Error& error) {
  std::cerr << error.what() << '\n';
  return error.code() == "ended" ? 0 : 1;
}
