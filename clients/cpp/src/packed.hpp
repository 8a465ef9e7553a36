// Decodes the lists in a binary frame of callboard.v1.packed. See "Packed lists" in PROTOCOL.md.
#pragma once

#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>

#include "fields.hpp"

namespace callboard::detail {

constexpr std::size_t max_packed_numbers = std::size_t{1} << 20;  // of one frame, with its runs inflated

// FrameError says what is wrong with a frame.
struct FrameError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Returns a little-endian number, on a host of either byte order.
template <class Number, class Bits = Number>
Number read_number(const char* bytes) {
  Bits bits;
  std::memcpy(&bits, bytes, sizeof bits);
  if constexpr (std::endian::native == std::endian::big) bits = std::byteswap(bits);
  return std::bit_cast<Number>(bits);
}

// Segment is a part of a list whose numbers have one kind.
struct Segment {
  char kind = 0;
  std::size_t count = 0;
  std::size_t stride = 0;  // bytes from one number to the next; 0 in a run
  const char* numbers = nullptr;

  void append_to(Json::array_t& list) const {
    for (std::size_t i = 0; i < count; i++) {
      const char* bytes = numbers + i * stride;
      if (kind == 'B') list.emplace_back(read_number<std::uint8_t>(bytes));
      else if (kind == 'H') list.emplace_back(read_number<std::uint16_t>(bytes));
      else if (kind == 'f') append_float(list, read_number<float, std::uint32_t>(bytes));
      else append_float(list, read_number<double, std::uint64_t>(bytes));
    }
  }

  static void append_float(Json::array_t& list, double number) {
    if (std::isfinite(number)) list.emplace_back(number);
    else list.emplace_back(nullptr);
  }
};

// ListReader reads the parts of lists in order. It throws FrameError if one is malformed.
class ListReader {
 public:
  explicit ListReader(std::string_view bytes) : rest_(bytes) {}

  bool done() const { return rest_.empty(); }
  std::size_t read_owner() { return read<std::uint16_t>(); }
  std::string read_name() { return std::string(take(read<std::uint8_t>())); }

  // Returns false after reading the zero that closes a list.
  bool read_segment(Segment& segment) {
    constexpr std::size_t run_flag = 1 << 15;
    segment.kind = take(1).front();
    if (segment.kind == 0) return false;
    const std::size_t size = size_of_kind(segment.kind);
    const std::size_t flagged_count = read<std::uint16_t>();
    segment.count = flagged_count % run_flag;
    if (segment.count == 0) throw FrameError("a segment has no numbers");
    const bool is_run = flagged_count >= run_flag;
    segment.stride = is_run ? 0 : size;
    segment.numbers = take(is_run ? size : segment.count * size).data();
    return true;
  }

 private:
  static std::size_t size_of_kind(char kind) {
    switch (kind) {
      case 'B': return 1;
      case 'H': return 2;
      case 'f': return 4;
      case 'd': return 8;
      default: throw FrameError("unknown kind of segment " + std::to_string(static_cast<unsigned char>(kind)));
    }
  }

  template <class Number>
  Number read() {
    return read_number<Number>(take(sizeof(Number)).data());
  }

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) throw FrameError("a list is truncated");
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
};

// PackedLists checks a frame's lists at once, and inflates them on demand.
class PackedLists {
 public:
  PackedLists() = default;
  PackedLists(const PackedLists&) = delete;
  PackedLists& operator=(const PackedLists&) = delete;

  // Throws FrameError if the lists are malformed. The notification's reading and subscriptions must stay until inflate.
  void check(std::string_view bytes, Json& notification) {
    bytes_ = bytes;
    for (ListReader reader(bytes_); !reader.done();) {
      const std::size_t owner = reader.read_owner();
      const std::string name = reader.read_name();
      Json* target = find_member(find_owner(notification, owner), name);
      const bool is_empty_list = target && target->is_array() && target->empty();
      if (!is_empty_list || lists_.contains(target)) {
        const std::string shown = Json(name).dump(-1, ' ', false, Json::error_handler_t::replace);
        throw FrameError(std::format("owner {} has no empty list {}", owner, shown));
      }
      const ListReader segments = reader;
      lists_.emplace(target, List{segments, count_numbers(reader)});
    }
  }

  // Fills the lists of the notification. Call it once.
  void inflate() const {
    for (const auto& [target, list] : lists_) {
      auto& numbers = target->get_ref<Json::array_t&>();
      numbers.reserve(list.count);
      ListReader reader = list.segments;
      for (Segment segment; reader.read_segment(segment);) segment.append_to(numbers);
    }
  }

  // Returns the bytes that the lists count for in a queue and in a batch of acknowledgements.
  std::size_t size() const { return bytes_.size() + bytes_per_number * total_; }

 private:
  static constexpr std::size_t bytes_per_number = 4;

  struct List {
    ListReader segments;
    std::size_t count;
  };

  static Json* find_member(Json* object, const std::string& name) {
    if (!object) return nullptr;
    const auto found = object->find(name);
    return found == object->end() ? nullptr : &*found;
  }

  // Returns the reading, or the values of a subscription, or null.
  static Json* find_owner(Json& notification, std::size_t owner) {
    if (owner == 0) return find_member(&notification, "reading");
    Json* subscriptions = find_member(&notification, "subscriptions");
    if (!subscriptions || !subscriptions->is_array() || owner > subscriptions->size()) return nullptr;
    return find_member(&(*subscriptions)[owner - 1], "values");
  }

  // Reads the segments of one list, and adds its numbers to the total.
  std::size_t count_numbers(ListReader& reader) {
    const std::size_t before = total_;
    for (Segment segment; reader.read_segment(segment);) {
      total_ += segment.count;
      if (total_ > max_packed_numbers) throw FrameError(std::format("it has more than {} numbers", max_packed_numbers));
    }
    if (total_ == before) throw FrameError("a list has no segments");
    return total_ - before;
  }

  std::string bytes_;
  std::map<Json*, List> lists_;  // by the empty list in the notification
  std::size_t total_ = 0;        // numbers
};

}  // namespace callboard::detail
