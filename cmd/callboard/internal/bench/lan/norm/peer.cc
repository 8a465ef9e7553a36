// NORM's peer: see package lan. A stream without parity, at a fixed rate, with a round
// trip fixed at 1 ms and the default back-off factor of 4.
#include <normApi.h>
#include <poll.h>
#include <time.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <vector>

static const unsigned buffer = 16 << 20;  // bytes, of each side's stream
static int number, bytes, messages, slow;
static long long interval;  // ns; 0: as fast as it goes
static double bits;
static NormInstanceHandle norm;

static int64_t now() {
  timespec t;
  clock_gettime(CLOCK_REALTIME, &t);
  return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static void say(const char* line) {
  puts(line);
  fflush(stdout);
}

// Waits for an event. It returns false when the input has ended.
static bool next(NormEvent* e) {
  pollfd fds[] = {{0, POLLIN, 0}, {NormGetDescriptor(norm), POLLIN, 0}};
  while (poll(fds, 2, -1) < 0) {
  }
  return !fds[0].revents && NormGetNextEvent(norm, e, false);
}

static int sender(NormSessionHandle s) {
  NormSetTxRate(s, bits / slow);
  NormSetGrttProbingMode(s, NORM_PROBE_NONE);
  NormSetGrttEstimate(s, 0.001 * slow);
  if (!NormStartSender(s, 1, buffer, 1360, 64, 0)) return 1;
  NormSetTxSocketBuffer(s, 1 << 20);
  NormObjectHandle stream = NormStreamOpen(s, buffer);
  say("ready");
  if (getchar() == EOF) return 0;
  std::vector<char> m(bytes);
  NormEvent e;
  for (int64_t i = 0, due = now(); i < messages; i++) {
    if (interval) {
      due += interval;
      timespec t = {due / 1000000000, due % 1000000000};
      clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &t, nullptr);
    }
    int64_t head[] = {i, now()};
    memcpy(m.data(), head, sizeof head);
    for (int n = 0; (n += NormStreamWrite(stream, &m[n], bytes - n)) < bytes;)
      if (!next(&e)) return 0;
    if (interval || i == messages - 1)
      NormStreamFlush(stream, true, NORM_FLUSH_ACTIVE);
    else
      NormStreamMarkEom(stream);
  }
  say("done");
  while (next(&e)) {
  }
  return 0;
}

static int member(NormSessionHandle s) {
  NormSetDefaultSyncPolicy(s, NORM_SYNC_STREAM);
  if (!NormStartReceiver(s, buffer)) return 1;
  NormSetRxSocketBuffer(s, 4 << 20);
  NormPreallocateRemoteSender(s, buffer, 1360, 64, 0, buffer);
  say("ready");
  std::vector<char> m(bytes);
  std::vector<int64_t> deliveries;
  deliveries.reserve(3 * messages);
  int have = 0;
  bool broken = false;
  for (NormEvent e; next(&e);) {
    while (e.type == NORM_RX_OBJECT_UPDATED && (!broken || NormStreamSeekMsgStart(e.object))) {
      unsigned n = bytes - have;
      if ((broken = !NormStreamRead(e.object, &m[have], &n))) {
        have = 0;
        continue;
      }
      if ((have += n) < bytes) break;
      have = 0;
      int64_t head[2];
      memcpy(head, m.data(), sizeof head);
      deliveries.insert(deliveries.end(), {head[0], head[1], now()});
      if (head[0] == messages - 1) say("done");
    }
  }
  say("deliveries");
  fwrite(deliveries.data(), sizeof(int64_t), deliveries.size(), stdout);
  return fflush(stdout);
}

int main() {
  const char* role = getenv("CALLBOARD_BENCH_PEER");
  char device[16];
  if (!role || sscanf(role, "%*s %d %*d %d %d %lld %d %lf %15s", &number, &bytes, &messages, &interval, &slow, &bits, device) != 7)
    return 2;
  norm = NormCreateInstance();
  NormSessionHandle s = NormCreateSession(norm, "239.255.67.66", 8803, number + 1);
  NormSetRxPortReuse(s, true);
  NormSetMulticastInterface(s, device);
  _Exit(number == 0 ? sender(s) : member(s));
}
