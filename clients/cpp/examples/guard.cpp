// Stops each robot that comes close to an obstacle.
#include <iostream>

#include <callboard/callboard.hpp>

int main() try {
  callboard::Client client;  // CALLBOARD_URL, or the default address
  client.subscribe("laser.front < 0.8", {{"trigger", "change"}});
  while (auto event = client.next()) {
    if (event->is_match()) client.stop(event->robot());
    if (event->is_gap() || event->is_blind()) std::cerr << event->type() << ' ' << event->json() << '\n';
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
