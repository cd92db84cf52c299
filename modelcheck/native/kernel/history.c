/* A lock-free cache of the transitions between histories of calls and returns (histories.py).

   Python knows what a history means.  The model asks this cache, and the cache asks Python once. */
#include "kernel.h"

enum { HISTORY_ENTRIES = 131072, EVENT_WORDS = 6, MOST_PROBES = 16, BUSY = 1, READY = 2 };

typedef struct {
  u64 answer; /* 0, then BUSY, then 4 * answer + READY */
  u64 key, event[EVENT_WORDS];
} Transition;

extern const u64 HISTORY_CACHE, HISTORY_CALLBACK, POLL; /* addresses */

/* If the work was cancelled meanwhile, Python has given up and its answer means nothing.  Then the
   poll does not return: see cancellation.py. */
static i64 ask(u64 number, u64 marker, const u64 *event) {
  i64 answer = ((i64 (*)(u64, u64, const u64 *))HISTORY_CALLBACK)(number, marker, event);
  ((void (*)(void))POLL)();
  return answer;
}

i64 history(u64 number, u64 marker, const u64 *event, u64 words) {
  u64 key = number << 32 | marker, home = hash_words(key * K3, event, words);
  for (u64 i = 0; i < MOST_PROBES && words <= EVENT_WORDS; i++) {
    Transition *entry = (Transition *)HISTORY_CACHE + (home + i) % HISTORY_ENTRIES;
    i64 answer = LOAD(&entry->answer, ACQUIRE);
    if (answer & READY && entry->key == key && equal(entry->event, event, words)) return answer >> 2;
    if (answer) continue;
    answer = ask(number, marker, event);
    if (COMPARE_AND_SWAP(&entry->answer, 0, BUSY, RELAXED)) {
      entry->key = key;
      copy(entry->event, event, words);
      STORE(&entry->answer, 4 * answer + READY, RELEASE);
    }
    return answer;
  }
  return ask(number, marker, event);
}
