#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace callboard::detail {

// Load measures events, or bounds them.
struct Load {
  std::size_t count = 0;
  std::size_t bytes = 0;
};

// Returns the indexes of the items that have a group, in the order of eviction: always the
// oldest of the group that then holds the largest share of the bound.
template <typename Items>
std::vector<std::size_t> victims(const Items& items, Load bound) {
  const auto ratio = [](std::size_t part, std::size_t whole) { return static_cast<double>(part) / static_cast<double>(whole); };
  std::vector<std::size_t> order;
  std::vector<double> shares(items.size());  // of an item and the later ones of its group
  std::map<std::string, Load> held;
  for (std::size_t remaining = items.size(); remaining > 0; remaining--) {
    const std::size_t index = remaining - 1;
    if (items[index].group.empty()) continue;
    Load& load = held[items[index].group];
    load.count++;
    load.bytes += items[index].event->size();
    shares[index] = std::max(ratio(load.count, bound.count), ratio(load.bytes, bound.bytes));
    order.push_back(index);
  }
  std::ranges::sort(order, [&](std::size_t a, std::size_t b) { return std::pair(-shares[a], a) < std::pair(-shares[b], b); });
  return order;
}

}  // namespace callboard::detail
