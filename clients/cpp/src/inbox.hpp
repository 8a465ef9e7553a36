#pragma once

#include <array>
#include <deque>

#include "belief.hpp"
#include "eviction.hpp"
#include "latest.hpp"
#include "link.hpp"
#include "warnings.hpp"

namespace callboard::detail {

// Inbox queues events for the program, checks their numbers, and acknowledges them.
class Inbox {
 public:
  Inbox(const Config& config, Link& link) : config_(config), link_(link), lateness_(config.quiet) {
    const Json& state = config.resume;
    const Json& cursors = field(field(state, "belief"), "cursors");
    for (Belief& belief : beliefs_) belief.restore(state);
    belief_known_ = string_field(state, "session").empty() || !field(state, "belief").is_null();
    for (const auto& source : field(state, "num").items()) {
      Sequence& sequence = *sequence_of(source.key());
      sequence.seq.fill(source.value().get<std::uint64_t>());
      keeps_backlog_ |= sequence.seq[handled] > 0;  // so its backlog stays at the broker
      sequence.incarnation.fill(counter_field(field(cursors, source.key()), "incarnation"));
    }
    for (const auto& source : field(state, "lost").items()) report_lost_session(source.key(), source.value(), source.value());
  }

  // While a call waits, its caller cannot take events. They may then use the reserve.
  void note_waiting_call(bool waits) { call_waits_ = waits; }

  bool may_drop() const { return !listening_ && !keeps_backlog_; }
  bool empty() const { return items_.empty(); }
  bool half_full() const { return listening_ && (count_ * 2 > config_.queue_count || bytes_ * 2 > config_.queue_bytes); }
  // Reports whether only a new hello can recover the states that were dropped.
  bool needs_corrections() const { return listening_ && states_dropped_; }

  // Notes that the program takes events. The backlog stops counting, or it would end the connection.
  void listen() {
    if (listening_) return;
    listening_ = true;
    counted_from_ = serial_;
    count_ = 0;
    bytes_ = 0;
  }

  MessagePtr take() {
    in_hand_ = std::move(items_.front());
    items_.pop_front();
    const Item& item = *in_hand_;
    uncount(item);
    if (!item.topic.empty()) item.sequence->latest.note_taken(item.topic, item.event->seq);
    if (item.event->type == "notification" && !item.urgent) note_lateness(link_.now - item.arrived);
    return item.event;
  }

  void note_lateness(double waited) {
    if (!is_run()) lateness_.note(waited);
  }

  void mark_handled() {
    if (!in_hand_) return;
    const Item& item = *in_hand_;
    beliefs_[handled].record(*item.event, item.serial);
    if (item.event->type == "robot") {
      beliefs_[handled].see(unhandled_versions_.front());
      unhandled_versions_.pop_front();
    }
    if (item.sequence) {
      item.sequence->seq[handled] = item.event->seq;
      item.sequence->incarnation[handled] = item.last_incarnation();
      item.sequence->bytes += item.event->size();
      item.sequence->urgent |= item.urgent;
      acknowledge_batch(*item.sequence);
      if (item.event->seq == item.sequence->last_irreplaceable) release_waiting(*item.sequence);
    } else if (item.event->type == "gap") {
      ended_.erase(item.event->source);
      lost_.erase(item.event->source);
    }
    in_hand_.reset();
  }

  // Queues an event that has no number, even beyond the bound.
  void report(const MessagePtr& event) {
    if (!listening_ && !admit_unheard_report(*event)) return;
    if (event->type == "robot") {
      unhandled_versions_.push_back(Json::object());
      see(field(event->fields, "seen"));
    }
    append({event});
  }

  // Like report, but then throws if the queue was full, which ends the connection.
  void report_within_bound(const MessagePtr& event) {
    const bool overflows = listening_ && !has_reserve() && !fits(*event);
    report(event);
    if (overflows) throw queue_full();
  }

  // An urgent notification is acknowledged alone, because the broker waits for that.
  // One with a group may be evicted, and one with both may be replaced.
  void receive_notification(const MessagePtr& event, bool urgent, std::string group) {
    const auto& sequence = sequence_of(event->source);
    const bool in_order = check_order(*sequence, event->seq - event->skipped);
    if (in_order && event->seq > sequence->seq[received]) event->skipped = event->seq - sequence->seq[received] - 1;
    event->type = "notification";
    const bool is_replaceable = urgent && !group.empty() && !is_run();
    std::string topic = is_replaceable ? std::format("{:?} {:?} {} {}", event->robot, event->interface_name, event->index, group) : "";
    receive_numbered({event, sequence, urgent, std::move(group), std::move(topic)});
  }

  void receive_gap(const MessagePtr& event) {
    const auto sequence = sequence_of(event->source);
    const std::uint64_t from = counter_field(event->fields, "from");
    event->fields["from"] = std::max(from, sequence->seq[received] + 1);
    event->seq = counter_field(event->fields, "to");
    if (event->seq > 0) {
      check_order(*sequence, from);
      return receive_numbered({event, sequence});
    }
    sequence->wire = 0;  // it has ended, so nothing more is acknowledged
    if (ended_.size() < max_sources) ended_[event->source] = sequence;
    sequences_.erase(event->source);
    add_source(string_field(event->fields, "next"));
    report_within_bound(event);
  }

  void receive_seen(const Json& message) {
    see(field(message, "seen"));
    for (const auto& source : field(message, "incarnations").items()) {
      sequence_of(source.key())->incarnation[received] = source.value().get<std::uint64_t>();
    }
  }

  void add_source(const std::string& source) {
    if (!source.empty()) sequence_of(source);
  }

  void track(const std::string& id) {
    for (Belief& belief : beliefs_) belief.track(id, serial_);
  }

  void forget(const std::string& id) {
    for (Belief& belief : beliefs_) belief.forget(id, serial_);
  }

  // Returns the fields num, away, seen and belief. A saved state also has lost.
  Json describe(Stage stage, const Json& subscriptions) const {
    Json fields = beliefs_[stage].describe(subscriptions);
    fields["num"] = Json::object();
    for (const auto& [source, sequence] : sequences_) {
      fields["num"][source] = stage == handled ? sequence->seq[handled] : sequence->acknowledgeable();
      Json& cursor = fields["belief"]["cursors"][source];
      cursor["seq"] = sequence->seq[stage];
      if (sequence->incarnation[stage] > 0) cursor["incarnation"] = sequence->incarnation[stage];
    }
    if (stage == handled) {
      fields["lost"] = lost_;
      for (const auto& [source, sequence] : ended_) fields["num"].emplace(source, sequence->seq[handled]);
    }
    if (!belief_known_) fields.erase("belief");
    return fields;
  }

  // Starts a connection, and returns the inbox's part of its hello.
  Json greet(const Json& subscriptions) {
    for (auto& [source, sequence] : sequences_) {
      sequence->acked = sequence->acknowledgeable();
      sequence->wire = sequence->acked;
    }
    if (listening_) states_dropped_ = false;
    Json fields = describe(received, subscriptions);
    const Json& belief = field(fields, "belief");
    const bool too_large = field(belief, "robots").size() > 100000 || field(belief, "states").size() > 250000 || belief.dump().size() > (32 << 20);
    if (too_large) {
      belief_known_ = false;
      fields.erase("belief");
    }
    return fields;
  }

  void attach(bool resumed, std::uint64_t window) {
    window_ = window > 0 ? window : default_window;
    if (resumed) return;
    for (auto& [source, sequence] : sequences_) {
      sequence->wire = 0;
      report_lost_session(source, sequence->seq[received], sequence->seq[handled]);
    }
    sequences_.clear();
    ended_.clear();
    for (Belief& belief : beliefs_) belief.reset(serial_);
    belief_known_ = true;
  }

  void tick() {
    if (link_.now >= acknowledge_at_) acknowledge_all();
    if (link_.now < release_at_) return;
    release_at_ = forever;
    for (auto& [source, sequence] : sequences_) release_waiting(*sequence);
  }

  void acknowledge_all() {
    acknowledge_at_ = forever;
    for (auto& [source, sequence] : sequences_) acknowledge(*sequence);
  }

 private:
  static constexpr std::size_t max_sources = 65536;
  static constexpr std::size_t reserve_count = 65536;
  static constexpr std::size_t reserve_bytes = 64 << 20;
  static constexpr std::size_t ack_bytes = 256 << 10;
  static constexpr std::size_t max_unheard_report_bytes = 16 << 20;
  static constexpr std::uint64_t default_window = 1024;
  static constexpr std::uint64_t run_window = 1 << 30;  // only the welcome of "callboard run" has it

  // A gap of dropped notifications.
  struct Overflow {
    MessagePtr gap;
    std::uint64_t incarnation = 0;  // of its last number
  };

  struct Sequence {
    std::string source;
    std::array<std::uint64_t, 2> seq{};  // the last number, by Stage
    std::array<std::uint64_t, 2> incarnation{};
    std::uint64_t wire = 0;      // the last number on this connection
    std::uint64_t released = 0;  // may be acknowledged although the program has not taken it
    std::uint64_t acked = 0;
    std::size_t bytes = 0;  // of the next batch
    bool urgent = false;
    std::shared_ptr<Overflow> overflow;  // the one that ends its queued items, and can still grow

    Latest latest;
    std::uint64_t last_irreplaceable = 0;
    std::uint64_t released_latest = 0;  // like released, so that the broker sends replacements

    std::uint64_t acknowledgeable() const { return std::max({seq[handled], released, released_latest}); }
  };

  struct Item {
    MessagePtr event;
    std::shared_ptr<Sequence> sequence = nullptr;
    bool urgent = false;
    std::string group{};  // see Subscriptions::group_of
    std::string topic{};  // set if a newer notification with the same may replace it
    double arrived = 0;
    bool dropped = false;  // it is a gap that stands for dropped notifications
    std::uint64_t first = 0;  // the first number that it accounts for
    std::uint64_t incarnation = 0;
    std::uint64_t serial = 0;
    std::shared_ptr<const Overflow> overflow = nullptr;  // set if that is its event

    std::uint64_t last_incarnation() const { return overflow ? overflow->incarnation : incarnation; }
  };

  bool is_run() const { return window_ == run_window; }

  static Error queue_full() { return {"unavailable", "the program is not taking its events; the session will resume later"}; }

  const std::shared_ptr<Sequence>& sequence_of(const std::string& source) {
    const auto found = sequences_.find(source);
    if (found != sequences_.end()) return found->second;
    if (sequences_.size() >= max_sources) throw protocol_violation("too many sources");
    auto& sequence = sequences_[source];
    sequence = std::make_shared<Sequence>();
    sequence->source = source;
    return sequence;
  }

  // No broker will repeat this gap, so the saved state has it until it is handled.
  void report_lost_session(const std::string& source, const Json& last_received, const Json& last_handled) {
    lost_.emplace(source, last_handled);
    const std::uint64_t from = last_received.get<std::uint64_t>() + 1;
    report(make_event("gap", {{"source", source}, {"from", from}, {"why", "the broker does not know the session any more"}}));
  }

  // Versions count as handled once all robot events before them are.
  void see(const Json& versions) {
    if (!versions.is_object()) return;
    beliefs_[received].see(versions);
    if (unhandled_versions_.empty()) beliefs_[handled].see(versions);
    else unhandled_versions_.back().update(versions);
  }

  bool check_order(const Sequence& sequence, std::uint64_t first) {
    if (first == sequence.wire + 1) return true;
    const std::string reason = std::format("number {} follows {}", first, sequence.wire);
    report_within_bound(make_event("fault", {{"source", sequence.source}, {"reason", reason}}));
    return false;
  }

  void receive_numbered(Item item) {
    Sequence& sequence = *item.sequence;
    const std::uint64_t seq = item.event->seq;
    if (may_drop()) sequence.bytes += item.event->size();
    item.incarnation = sequence.incarnation[received];
    if (seq > sequence.seq[received]) {
      item.first = sequence.seq[received] + 1;
      item.arrived = link_.now;
      const std::string topic = item.topic;
      if (may_drop()) admit_unread(std::move(item));
      else if (fits(*item.event) || has_reserve()) append(std::move(item));
      else throw queue_full();
      sequence.seq[received] = seq;
      sequence.wire = std::max(sequence.wire, seq);
      note_queued(sequence, topic);
    }
    sequence.wire = std::max(sequence.wire, seq);
    const bool broker_would_wait = sequence.wire - sequence.acked >= window_ || sequence.bytes >= ack_bytes;
    if (may_drop() && (broker_would_wait || sequence.overflow || sequence.released > 0)) sequence.released = sequence.wire;
    acknowledge_batch(sequence);
  }

  // Lets a source's newest item replace the waiting one of its topic.
  void note_queued(Sequence& sequence, const std::string& topic) {
    if (topic.empty()) {
      sequence.last_irreplaceable = sequence.seq[received];
    } else if (const std::uint64_t replaced = sequence.latest.add(topic, sequence.seq[received], link_.now)) {
      skip(sequence, replaced);
      release_waiting(sequence);
    } else {
      release_at_ = std::min(release_at_, link_.now + config_.ack_delay.count());
    }
  }

  // Removes a notification, and counts it in the next one of its source, unless that is a gap.
  void skip(const Sequence& sequence, std::uint64_t seq) {
    Item* next = nullptr;
    for (auto item = items_.rbegin(); item != items_.rend(); ++item) {
      if (item->sequence.get() != &sequence) continue;
      if (item->event->seq > seq) {
        next = &*item;
        continue;
      }
      if (item->event->seq < seq || item->dropped || !next || next->event->type != "notification") return;
      next->event->skipped += item->event->skipped + 1;
      next->first = item->first;
      uncount(*item);
      items_.erase(std::next(item).base());
      return;
    }
  }

  // Acknowledges a source's notifications if all are replaceable and one has waited for ack_delay,
  // because the broker sends newer ones only then.
  void release_waiting(Sequence& sequence) {
    if (sequence.last_irreplaceable > sequence.acknowledgeable()) return;
    const double due_at = sequence.latest.waiting_since() + config_.ack_delay.count();
    if (link_.now < due_at) {
      release_at_ = std::min(release_at_, due_at);
      return;
    }
    sequence.released_latest = sequence.seq[received];
    acknowledge(sequence);
  }

  // A full queue evicts matches of every subscriptions first, and then drops the newest notifications.
  void admit_unread(Item item) {
    if (!crowded_ && !fits(*item.event)) evict(*item.event);
    const bool shed = crowded_ && !item.group.empty();
    overflowing_ |= !shed && !fits(*item.event);
    if (!shed && !overflowing_) {
      item.sequence->overflow = nullptr;
      append(std::move(item));
    } else if (drop(item)) {
      append(std::move(item));
    }
  }

  // Replaces victims with gaps. It frees an eighth of the bound besides room for the new event, so that this pass is rare.
  void evict(const Message& arriving) {
    const Load bound{config_.queue_count, config_.queue_bytes};
    const Load target{bound.count - bound.count / 8, bound.bytes - bound.bytes / 8};
    for (const std::size_t index : victims(items_, bound)) {
      if (fits(arriving, target)) break;
      items_[index].dropped = true;
      count_--;
      bytes_ -= items_[index].event->size();
    }
    crowded_ = !fits(arriving, target);
    for (const Item& item : items_) {
      if (item.sequence) item.sequence->overflow = nullptr;
    }
    std::deque<Item> remaining;
    for (Item& item : items_) {
      if (item.sequence && !item.dropped) item.sequence->overflow = nullptr;
      if (!item.dropped || drop(item)) remaining.push_back(std::move(item));
    }
    items_ = std::move(remaining);
  }

  // Extends the gap of an item's source. Reports whether the item has become a new gap, to be queued.
  bool drop(Item& item) {
    Sequence& sequence = *item.sequence;
    const std::uint64_t seq = item.event->seq;
    for (const Match& match : item.event->matches) states_dropped_ |= match.state.has_value();
    const std::uint64_t incarnation = item.last_incarnation();
    const bool is_new = !sequence.overflow;
    if (is_new) {
      item.event = make_event("gap", {{"source", sequence.source}, {"from", item.first}, {"why", "the program took no notifications, and its queue was full"}});
      sequence.overflow = std::make_shared<Overflow>(Overflow{item.event});
      item.overflow = sequence.overflow;
      item.group.clear();
      item.topic.clear();
      item.dropped = true;
    }
    sequence.overflow->incarnation = incarnation;
    sequence.overflow->gap->seq = seq;
    sequence.overflow->gap->fields["to"] = seq;
    return is_new;
  }

  // Until the program listens, reports have a bound of their own. One fault marks its overflow.
  bool admit_unheard_report(const Message& event) {
    if (unheard_report_bytes_ <= max_unheard_report_bytes) {
      unheard_report_bytes_ += sizeof(Message) + event.size();
      if (unheard_report_bytes_ <= max_unheard_report_bytes) return true;
      append({make_event("fault", {{"reason", "the program took no events, so later ones were dropped"}})});
    }
    states_dropped_ = true;
    return false;
  }

  // Reports whether the queue may exceed its bound, because the program cannot take events yet.
  bool has_reserve() const {
    const bool is_needed = listening_ ? call_waits_ : keeps_backlog_;
    return is_needed && count_ < config_.queue_count + reserve_count && bytes_ < config_.queue_bytes + reserve_bytes;
  }

  bool fits(const Message& event) const { return fits(event, {config_.queue_count, config_.queue_bytes}); }

  bool fits(const Message& event, Load bound) const {
    return count_ == 0 || (count_ < bound.count && bytes_ + event.size() <= bound.bytes);
  }

  void append(Item item) {
    item.serial = serial_++;
    beliefs_[received].record(*item.event, item.serial);
    if (listening_ || (item.sequence && !item.dropped)) {
      count_++;
      bytes_ += item.event->size();
    }
    items_.push_back(std::move(item));
  }

  void uncount(const Item& item) {
    if (item.serial < counted_from_) return;
    count_--;
    bytes_ -= item.event->size();
  }

  std::uint64_t count_due(const Sequence& sequence) const {
    if (!link_.attached || config_.anonymous) return 0;
    const std::uint64_t last = std::min(sequence.acknowledgeable(), sequence.wire);
    return last > sequence.acked ? last - sequence.acked : 0;
  }

  void acknowledge_batch(Sequence& sequence) {
    const std::uint64_t due = count_due(sequence);
    if (due == 0) return;
    const bool full = due >= config_.ack_count || due >= window_ || sequence.bytes >= ack_bytes;
    if (full || sequence.urgent) acknowledge(sequence);
    else acknowledge_at_ = std::min(acknowledge_at_, link_.now + config_.ack_delay.count());
  }

  void acknowledge(Sequence& sequence) {
    const std::uint64_t due = count_due(sequence);
    if (due == 0) return;
    sequence.acked += due;
    sequence.bytes = 0;
    sequence.urgent = false;
    link_.send({{"op", "ack"}, {"source", sequence.source}, {"num", sequence.acked}});
  }

  const Config& config_;
  Link& link_;
  Lateness lateness_;
  std::map<std::string, std::shared_ptr<Sequence>> sequences_;
  std::map<std::string, std::shared_ptr<Sequence>> ended_;  // whose final gap is not yet handled
  Json lost_ = Json::object();                              // the last handled number of each source of a lost session
  std::uint64_t window_ = default_window;
  double acknowledge_at_ = forever;
  double release_at_ = forever;

  std::array<Belief, 2> beliefs_;        // by Stage
  std::deque<Json> unhandled_versions_;  // one entry for each unhandled robot event
  bool belief_known_ = true;
  bool states_dropped_ = false;

  std::deque<Item> items_;
  std::optional<Item> in_hand_;
  bool listening_ = false;
  bool keeps_backlog_ = false;
  bool call_waits_ = false;
  bool crowded_ = false;      // eviction makes no more room, so matches of every subscriptions are dropped
  bool overflowing_ = false;  // another unread item was dropped, so all later ones are
  std::uint64_t serial_ = 0;        // of the next item
  std::uint64_t counted_from_ = 0;  // the first item in count_ and bytes_
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  std::size_t unheard_report_bytes_ = 0;
};

}  // namespace callboard::detail
