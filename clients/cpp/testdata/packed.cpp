// packed CASES.json: tests the decoder of packed frames with the shared cases, and with mutations of them.
#include <fstream>
#include <iostream>
#include <random>

#include "../src/message.hpp"

using namespace callboard::detail;
using callboard::Json;

static const std::string longest_run = "B\xff\xff\x08";  // 32,767 times 8
static bool failed = false;

static void expect(bool holds, const std::string& name) {
  if (holds) return;
  std::cerr << "failed: " << name << '\n';
  failed = true;
}

static std::string frame_of_case(const Json& test_case) {
  const std::string hex = test_case.at("frame");
  std::string frame;
  for (std::size_t i = 0; i < hex.size(); i += 2) frame += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  return frame;
}

// Returns null if the frame is rejected as a bad message.
static MessagePtr try_decode(const std::string& frame, bool is_packed = true) {
  try {
    return decode({frame, is_packed});
  } catch (const callboard::Error& error) {
    expect(error.code() == "bad_message", error.what());
    return nullptr;
  }
}

// Unlike ==, it distinguishes signed, unsigned and floating-point numbers.
static bool same_types(const Json& a, const Json& b) {
  return a.type() == b.type() && (!a.is_structured() || std::equal(a.begin(), a.end(), b.begin(), b.end(), same_types));
}

static void test_valid(const Json& test_case) {
  const std::string name = test_case.at("name");
  const MessagePtr got = try_decode(frame_of_case(test_case));
  const MessagePtr want = decode({test_case.at("json")});
  if (!got) return expect(false, name);
  expect(got->reading() == want->reading(), name + ": the reading");
  expect(got->json() == want->json() && same_types(got->json(), want->json()), name);
  expect(!try_decode(frame_of_case(test_case), false), name + ": as text");
}

static void test_limit() {
  using namespace std::string_literals;
  std::string frame = R"({"op":"notify","source":"s","seq":1,"reading":{"r":[]}})" + "\0\0\0\1r"s;
  for (int i = 0; i < 32; i++) frame += longest_run;
  const MessagePtr message = try_decode(frame + "B\x20\x80\x08\0"s);
  expect(message && message->size() > max_packed_numbers, "runs count in the size");
  expect(message && message->reading().at("r").size() == max_packed_numbers, "a frame at the limit");
}

// Makes one or two edits, most of them in the lists.
static std::string mutate(std::string frame, std::minstd_rand& random) {
  static const std::vector<std::string> pieces = {"", std::string(1, '\0'), "\x01", "\x80", "\xff", "B", "H", "f", "d", "[]", "null", "\"", longest_run};
  for (auto edits = 1 + random() % 2; edits > 0; edits--) {
    const std::size_t first = random() % 10 < 3 ? 0 : std::min(frame.find('\0'), frame.size());
    const std::size_t offset = first + random() % (frame.size() - first + 1);
    const std::string piece = random() % 2 ? pieces[random() % pieces.size()] : std::string(1, static_cast<char>(random()));
    frame.replace(offset, random() % 3, piece);
  }
  return frame;
}

static void test_mutations(const Json& valid) {
  std::vector<std::string> frames;
  for (const Json& test_case : valid) frames.push_back(frame_of_case(test_case));
  std::minstd_rand random(1);
  const int rounds = 2000;
  int accepted = 0;
  for (int round = 0; round < rounds; round++) {
    const MessagePtr message = try_decode(mutate(frames[random() % frames.size()], random));
    if (!message) continue;
    accepted++;
    // dump throws on invalid UTF-8.
    expect(message->type == "notify" && !message->json().dump().empty(), "mutation " + std::to_string(round));
  }
  expect(accepted > rounds / 50 && accepted < rounds / 2, std::to_string(accepted) + " mutations accepted");
}

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const Json cases = Json::parse(std::ifstream(argv[1]));
  expect(!cases.at("valid").empty() && !cases.at("bad").empty(), "there are cases");
  for (const Json& test_case : cases.at("valid")) test_valid(test_case);
  for (const Json& test_case : cases.at("bad")) expect(!try_decode(frame_of_case(test_case)), test_case.at("name"));
  test_limit();
  test_mutations(cases.at("valid"));
  return failed;
}
