#pragma once

#include <map>
#include <utility>

#include "fields.hpp"

namespace callboard::detail {

// Latest follows the notifications of one source that a newer one of the same topic may replace
// while they wait for the program.
class Latest {
 public:
  // Notes a queued notification. Returns the seq of the one that it replaces, or 0.
  std::uint64_t add(const std::string& topic, std::uint64_t seq, double now) {
    Turn& turn = waiting_[topic];
    if (turn.seq > 0 && !is_overdue(turn)) return std::exchange(turn.seq, seq);
    turn = {seq, now, taken_};
    return 0;
  }

  void note_taken(const std::string& topic, std::uint64_t seq) {
    taken_++;
    const auto turn = waiting_.find(topic);
    if (turn != waiting_.end() && turn->second.seq == seq) waiting_.erase(turn);
  }

  // Returns when the oldest topic began to wait, or forever.
  double waiting_since() const {
    double since = forever;
    for (const auto& [topic, turn] : waiting_) since = std::min(since, turn.since);
    return since;
  }

 private:
  // A topic's wait for the program. It continues with each replacement.
  struct Turn {
    std::uint64_t seq = 0;
    double since = 0;
    std::uint64_t taken = 0;  // taken_ at that time
  };

  // Reports whether the program has had more than a round of other topics. A replacement joins the
  // end of the queue, so a slow program would otherwise only ever get the first robots of each step.
  bool is_overdue(const Turn& turn) const { return taken_ - turn.taken > waiting_.size(); }

  std::map<std::string, Turn> waiting_;  // by topic
  std::uint64_t taken_ = 0;
};

}  // namespace callboard::detail
