// Usage: slow_name URL...
// Lists the robots and exits, while the look-up of gone.test never ends.
#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <cstring>

#include <callboard/callboard.hpp>

// Replaces the system's resolver, and sends no query. Any other name is loopback.
extern "C" int getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  while (std::strcmp(host, "gone.test") == 0) pause();
  return reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"))("127.0.0.1", port, hints, found);
}

int main(int count, char** arguments) {
  callboard::Config config;
  config.brokers.assign(arguments + 1, arguments + count);
  callboard::Client client(config);
  client.list("robots");
}
