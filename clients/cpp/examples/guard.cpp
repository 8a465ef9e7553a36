// Stops each robot that comes close to an obstacle.
#include <iostream>

#include <callboard/callboard.hpp>

// A failed stop must not end the program, which also guards other robots.
void stop(callboard::Client& client, const std::string& robot) {
  for (;;) {
    try {
      client.stop(robot);
      return;
    } catch (const callboard::Error& error) {
      std::cerr << robot << ": " << error.what() << '\n';
      if (error.code() != "lost") return;
    }
  }
}

int main() try {
  callboard::Client client;  // CALLBOARD_URL, or the default address
  client.subscribe("laser.front < 0.8", {{"trigger", "change"}});
  while (auto event = client.next()) {
    if (event->is_match()) stop(client, event->robot());
    if (event->is_gap() || event->is_blind()) std::cerr << event->type() << ' ' << event->json() << '\n';
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
