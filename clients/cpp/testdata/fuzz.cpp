// Mutates notifications and addresses. Whatever the scanner accepts, the general parser must read alike.
#include <iostream>
#include <random>

#include "../src/message.hpp"
#include "../src/roster.hpp"

using namespace callboard::detail;
using callboard::Json;

static std::string mutate(std::string text, std::minstd_rand& random) {
  static const std::vector<std::string> pieces = {
      "", "\"", "\\", ",", ":", "{", "}", "[", "]", "-", "+", ".", "/", "?", "@", "e", "0", "9", "e99", "e999", "9007199254740992", "null", "true",
      " ", "\n", std::string(1, '\0'), R"("op":"gap",)", R"("seq":1,)", R"("id":"",)", R"("subscriptions":[{"id":"b"}],)", std::string(99, '[')};
  for (auto edits = 1 + random() % 2; edits > 0; edits--) {
    const auto at = random() % text.size();
    const auto length = random() % 3;
    text.replace(at, length, pieces[random() % pieces.size()]);
  }
  return text;
}

static bool same(const Envelope& a, const Envelope& b) {
  const auto scalars = [](const Envelope& e) { return std::tie(e.source, e.robot, e.interface_name, e.seq, e.skipped, e.index); };
  const auto same_match = [](const Match& x, const Match& y) { return x.id == y.id && x.state == y.state; };
  const bool same_time = a.time == b.time || (std::isnan(a.time) && std::isnan(b.time));
  return scalars(a) == scalars(b) && same_time && std::equal(a.matches.begin(), a.matches.end(), b.matches.begin(), b.matches.end(), same_match);
}

int main() {
  const std::string valid = R"({"op":"notify","source":"s","seq":12,"skipped":3,"robot":"r","interface":"laser","index":1,"time":1.5,)"
                            R"("subscriptions":[{"id":"a","state":false,"blind":true,"values":{}}],"reading":{"r":[0,-12345,-1.5e-7,null,[],"x"]}})";
  std::minstd_rand random(1);
  int accepted = 0;
  for (int round = 0; round < 10000; round++) {
    const auto address = parse_address(mutate("wss://[::1]:88/a?b", random));
    if (address && require_address(address->url()).url() != address->url()) return 1;
    const std::string text = mutate(valid, random);
    Envelope scanned;
    if (!Scanner(text).read_notification(scanned)) continue;
    accepted++;
    const Json parsed = Json::parse(text, nullptr, false);
    Json tree;
    const bool same_tree = Scanner(text).read_tree(tree) && tree.dump() == parsed.dump();
    if (same_tree && malformed_field(parsed).empty() && same(scanned, envelope_of(parsed))) continue;
    std::cerr << "the parsers disagree on " << text << '\n';
    return 1;
  }
  std::cerr << accepted << " accepted\n";
  return accepted < 500;
}
