/* A lock-free cache of the transitions between histories of calls and returns.

   Histories are numbered, and only Python (native/histories.py) can compute the history that
   follows an event.  The model asks this cache, which calls back into Python on a miss. */
#include "kernel.h"

enum { HISTORY_ENTRIES = 131072, EVENT_WORDS = 6, MOST_PROBES = 16, BUSY = 1, READY = 2 };

/* A cache entry.  It is written once, by the thread that changes `answer` from 0 to BUSY. */
typedef struct {
  u64 answer; /* 0, then BUSY, then 4 * answer + READY */
  u64 key;    /* the number of the history in the upper half, and the marker in the lower */
  u64 event[EVENT_WORDS];
} Transition;

extern const u64 HISTORY_CACHE, HISTORY_CALLBACK, POLL; /* addresses, which Python supplies */

/* Asks Python for a transition.  If the work was cancelled meanwhile, Python's answer is
   meaningless, but then the poll does not return: see native/cancellation.py. */
static i64 ask(u64 number, u64 marker, const u64 *event) {
  i64 answer = ((i64 (*)(u64, u64, const u64 *))HISTORY_CALLBACK)(number, marker, event);
  ((void (*)(void))POLL)();
  return answer;
}

/* Returns Python's answer for the history `number` and an event: the marker, and `words` words of
   values.  An event that is too long, or finds no free entry, is not cached. */
i64 history(u64 number, u64 marker, const u64 *event, u64 words) {
  ASSERT(number >> 32 == 0 && marker >> 32 == 0);
  u64 key = number << 32 | marker;
  u64 home = hash_words(key * K3, event, words);
  for (u64 i = 0; i < MOST_PROBES && words <= EVENT_WORDS; i++) {
    Transition *entry = (Transition *)HISTORY_CACHE + (home + i) % HISTORY_ENTRIES;
    i64 answer = LOAD(&entry->answer, ACQUIRE); /* pairs with the release below */
    if (answer & READY && entry->key == key && equal(entry->event, event, words)) {
      return answer >> 2;
    }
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
