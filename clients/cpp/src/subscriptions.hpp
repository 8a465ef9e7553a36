#pragma once

#include <list>

#include "inbox.hpp"

namespace callboard::detail {

// Subscriptions keeps each subscription as the broker has confirmed it, and sends its changes one at a time.
class Subscriptions {
 public:
  Subscriptions(const Json& saved, Link& link, Inbox& inbox) : link_(link), inbox_(inbox) {
    for (const Json& fields : saved) {
      const std::string id = string_field(fields, "id");
      entries_[id].confirmed = fields;
      restored_.emplace(id, &entries_[id]);
    }
  }

  // A resumed program may repeat its subscribe calls: each then stands for the restored subscription.
  Reply subscribe(Json fields) {
    if (const auto repeated = find_restored(fields); repeated != restored_.end()) {
      fields["id"] = repeated->first;
      restored_.erase(repeated);
      return change("adopt", fields);
    }
    while (!fields.contains("id")) {
      generated_ids_++;
      const std::string id = "s" + std::to_string(generated_ids_);
      if (!entries_.contains(id)) fields["id"] = id;
    }
    const std::string id = string_field(fields, "id");
    if (!entries_.try_emplace(id).second) throw Error("conflict", "subscription \"" + id + "\" is in use");
    inbox_.track(id);
    return change("subscribe", fields);
  }

  Reply change(const std::string& op, const Json& fields) {
    const std::string id = string_field(fields, "id");
    Entry* entry = find(id);
    if (!entry) throw not_found(id);
    entry->changes.push_back({op, fields, link_.now});
    Reply reply = entry->changes.back().answer.reply();
    send_change(*entry);
    return reply;
  }

  bool changing() const {
    return std::ranges::any_of(entries_, [](const auto& entry) { return !entry.second.changes.empty(); });
  }

  Json resumable() const {
    Json all = Json::array();
    for (const auto& [id, entry] : entries_) {
      if (entry.resumable()) all.push_back(entry.confirmed);
    }
    return all;
  }

  bool keep_only_latest(const std::vector<Match>& matches) {
    return std::ranges::all_of(matches, [this](const Match& match) {
      const Entry* entry = find(match.id);
      return entry && string_field(entry->confirmed, "keep") == "latest";
    });
  }

  // Names the subscriptions of a notification if all have the trigger every. Otherwise it is never evicted.
  std::string group_of(const std::vector<Match>& matches) {
    std::string group;
    for (const Match& match : matches) {
      const Entry* entry = find(match.id);
      if (!entry || match.state.has_value()) return "";
      const std::string trigger = string_field(entry->confirmed, "trigger");
      if (!trigger.empty() && trigger != "every") return "";
      group += match.id + "\n";
    }
    return group;
  }

  void greet() {
    for (auto& [id, entry] : entries_) {
      entry.listed = entry.resumable();
      if (!entry.ending()) send_change(entry);
    }
  }

  // The subscriptions that hello did not list have ended.
  void attach() {
    for (const std::string& id : ids()) {
      const Entry& entry = entries_.at(id);
      if (entry.ending() && !entry.sent) receive_reply(id);
    }
  }

  void detach() {
    for (auto& [id, entry] : entries_) {
      entry.listed = false;
      entry.sent = false;
    }
  }

  void tick() {
    if (link_.attached) return;
    for (const std::string& id : ids()) {
      const Entry& entry = entries_.at(id);
      if (entry.changes.empty() || entry.sent || !link_.timed_out(entry.changes.front().issued)) continue;
      if (entry.ending()) receive_reply(id);  // the next hello ends it
      else reject_change(id, link_.unreachable("the subscriptions are unchanged"));
    }
  }

  void end(const Error& error) {
    for (auto& [id, entry] : entries_) {
      for (Change& change : entry.changes) change.answer.reject(error);
    }
  }

  void receive_subscribed(const MessagePtr& message) {
    for (const Json& source : field(message->fields, "sources")) inbox_.add_source(source.get<std::string>());
    Entry* entry = find(string_field(message->fields, "id"));
    if (!entry || entry->ending()) return;
    const bool answers_change = entry->sent && !entry->listed;
    entry->listed = false;
    entry->last_answer = message->fields;
    if (answers_change) return confirm_change(*entry);
    send_change(*entry);
    message->type = "resubscribed";
    inbox_.report_within_bound(message);
  }

  void receive_reply(const std::string& id) {
    Entry* entry = find(id);
    if (!entry || !entry->ending()) return;
    entry->changes.front().answer.resolve(nullptr);
    remove(id, not_found(id));
  }

  // An error that no call waits for becomes a failure event.
  void receive_error(const MessagePtr& message) {
    const std::string id = string_field(message->fields, "id");
    Entry* entry = find(id);
    const bool resume_refused = entry && entry->listed;
    if (resume_refused) {
      entry->listed = false;
      entry->confirmed = nullptr;
      if (entry->ending()) return;
      if (!entry->sent) remove(id, broker_error(message->fields));
    } else if (entry && entry->sent) {
      if (!entry->ending()) reject_change(id, broker_error(message->fields));
      return;
    }
    message->type = "failure";
    message->fields["ended"] = resume_refused;
    inbox_.report_within_bound(message);
  }

  void receive_blind(const MessagePtr& message) {
    Json& causes = message->fields["causes"];
    if (causes.is_null()) causes = Json::array();
    Json changed = Json::array();
    for (const Json& id : field(message->fields, "ids")) {
      Entry* entry = find(id.get<std::string>());
      if (!entry || !entry->resumable() || entry->blind_causes == causes) continue;
      entry->blind_causes = causes;
      changed.push_back(id);
    }
    if (changed.empty()) return;
    message->fields["ids"] = changed;
    inbox_.report_within_bound(message);
  }

 private:
  struct Change {
    std::string op;  // of the protocol, or "adopt", which only waits for the answer to hello
    Json fields;
    double issued;
    Answer answer{};
  };

  struct Entry {
    Json confirmed;  // null while the broker does not have it
    Json last_answer;
    Json blind_causes = Json::array();
    std::list<Change> changes;
    bool sent = false;      // the first change, on this connection
    bool listed = false;    // in hello, and not yet answered

    bool ending() const { return !changes.empty() && changes.front().op == "unsubscribe"; }
    bool resumable() const { return !confirmed.is_null() && !ending(); }
  };

  using EntriesById = std::map<std::string, const Entry*>;

  // Finds the restored subscription with these fields. If they have no ID, it may have any.
  EntriesById::iterator find_restored(const Json& fields) {
    if (fields.contains("id")) {
      const auto found = restored_.find(string_field(fields, "id"));
      return found != restored_.end() && found->second->confirmed == fields ? found : restored_.end();
    }
    return std::ranges::find_if(restored_, [&](const auto& restored) { return adds_only_id(restored.second->confirmed, fields); });
  }

  static bool adds_only_id(const Json& confirmed, const Json& fields) {
    if (confirmed.size() != fields.size() + 1) return false;
    const auto& named = confirmed.get_ref<const Json::object_t&>();
    const auto& unnamed = fields.get_ref<const Json::object_t&>();
    return std::ranges::all_of(unnamed, [&](const auto& member) {
      const auto found = named.find(member.first);
      return found != named.end() && found->second == member.second;
    });
  }

  static Error not_found(const std::string& id) { return {"not_found", "no subscription \"" + id + "\""}; }

  Entry* find(const std::string& id) {
    const auto found = entries_.find(id);
    return found == entries_.end() ? nullptr : &found->second;
  }

  std::vector<std::string> ids() const {
    std::vector<std::string> all;
    all.reserve(entries_.size());
    for (const auto& [id, entry] : entries_) all.push_back(id);
    return all;
  }

  void send_change(Entry& entry) {
    if (!link_.greeted || entry.sent || entry.changes.empty()) return;
    const Change& change = entry.changes.front();
    if (change.op == "adopt") {
      if (!entry.listed) confirm_change(entry);
      return;
    }
    Json message = change.fields;
    message["op"] = change.op;
    link_.send(message);
    entry.sent = true;
  }

  void confirm_change(Entry& entry) {
    entry.confirmed.update(entry.changes.front().fields);
    entry.changes.front().answer.resolve(entry.last_answer);
    start_next_change(entry);
  }

  void reject_change(const std::string& id, const Error& error) {
    Entry& entry = entries_.at(id);
    entry.changes.front().answer.reject(error);
    if (entry.changes.front().op == "adopt") restored_.emplace(id, &entry);
    if (entry.confirmed.is_null()) remove(id, not_found(id));
    else start_next_change(entry);
  }

  void start_next_change(Entry& entry) {
    entry.changes.pop_front();
    entry.sent = false;
    send_change(entry);
  }

  void remove(const std::string& id, const Error& error) {
    for (Change& change : entries_.at(id).changes) change.answer.reject(error);
    restored_.erase(id);
    entries_.erase(id);
    inbox_.forget(id);
  }

  Link& link_;
  Inbox& inbox_;
  std::map<std::string, Entry> entries_;
  EntriesById restored_;  // from a saved state, and not yet adopted
  std::uint64_t generated_ids_ = 0;  // none is used twice, because its matches may still be queued
};

}  // namespace callboard::detail
