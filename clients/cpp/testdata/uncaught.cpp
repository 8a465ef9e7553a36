// Catches no error, so the end of a run ends it.
#include <callboard/callboard.hpp>

int main() {  // NOLINT(bugprone-exception-escape)
  callboard::Client client;
  client.sleep(callboard::Seconds(60), "r0");
  return 1;
}
