/* What every part of the kernel shares: the model's interface, states, the arena, the hash table.

   A part is one C file.  It is linked with the code of a model, and decides what becomes of each
   successor by defining `emit`.  The constants in capitals come from the model's module, so LLVM
   folds them when it optimises the two together.

   Python owns all memory and all threads.  A function that runs out of room, or is asked to stop,
   returns a status; called again, it goes on where it was.  Python reads the structs and enums
   from these files (abi.py), so every field is 8 bytes wide or an array of such. */
#include <stdbool.h>
#include <stdint.h>

typedef uint64_t u64;
typedef int64_t i64;
typedef uint32_t u32;
typedef uint8_t u8;

#define INLINE inline __attribute__((always_inline))
#define NOINLINE __attribute__((noinline))
#define LOAD(place, order) __atomic_load_n(place, __ATOMIC_##order)
#define STORE(place, value, order) __atomic_store_n(place, value, __ATOMIC_##order)
#define COMPARE_AND_SWAP(place, old, new, order) \
  __atomic_compare_exchange_n(place, &(u64){old}, new, false, __ATOMIC_##order, __ATOMIC_RELAXED)

enum { DONE, STOPPED, NEED_CAPACITY, CROWDED, EVENT, NEED_STARTS }; /* see Status in abi.py */

/* --- the model ---

   A state is WORDS words.  The model may read and rewrite up to 7 bytes behind one, so every array
   of states ends with a spare word.  It reports an event (a violation, an error, a deadlock) by
   setting its byte in `hits`. */

extern const u64 WORDS, HIT_WORDS, ACTIONS, HAS_CONSTRAINT, ARRIVES;

bool inside(const u64 *state); /* whether it satisfies the constraint */
void arrive(u64 *state);       /* if ARRIVES: completes a state before anybody looks at it */
#ifndef DETAILED
bool accept(u64 *state, u8 *hits);       /* solves the equations of `init`; whether it holds */
void check_properties(const u64 *state, u8 *hits);  /* evaluates the invariants */
/* Builds each successor at `out` and calls `out = emit(context, out)`.  Returns the last `out`.
   Adds the number of enabled instances of each action to `counts`.  In a reduced search the
   `twins` of the state follow the counts, and one twin steps for all. */
u64 *step(const u64 *state, void *context, u64 *out, u8 *hits, u64 *counts);
#endif

/* --- words --- */

static INLINE u64 min(u64 a, u64 b) { return a < b ? a : b; }
static INLINE u64 lowest_bit(u64 mask) { return __builtin_ctzll(mask); }
static INLINE void zero(void *to, u64 words) { __builtin_memset(to, 0, 8 * words); }
static INLINE void copy(u64 *to, const u64 *from, u64 words) {
  __builtin_memcpy(to, from, 8 * words);
}
static INLINE bool equal(const u64 *a, const u64 *b, u64 words) {
  return words == 1 ? *a == *b : __builtin_memcmp(a, b, 8 * words) == 0;
}

/* Maps a random word to 0 .. n - 1, keeping the order. */
static INLINE u64 scale(u64 random, u64 n) { return (__uint128_t)random * n >> 64; }

static inline bool has_new_event(const u8 *hits, const u8 *known) {
  u64 news = 0;
  for (u64 i = 0; i < HIT_WORDS; i++) news |= ((const u64 *)hits)[i] & ~((const u64 *)known)[i];
  return news;
}

/* --- hashing: one long multiplication for two words, the idea of wyhash (Wang Yi, 2019) --- */

extern const u64 SAME_HASH; /* for tests: all states collide */

static const u64 K0 = 0x9E3779B97F4A7C15, K1 = 0xD6E8FEB86659FD93;
static const u64 K2 = 0xA0761D6478BD642F, K3 = 0xE7037ED1A0B428DB;

static INLINE u64 fold(u64 a, u64 b) {
  __uint128_t product = (__uint128_t)a * b;
  return (u64)product ^ (u64)(product >> 64);
}

static INLINE u64 hash_words(u64 seed, const u64 *words, u64 count) {
  for (u64 i = 1; i < count; i += 2) seed = fold(words[i - 1] ^ K0 ^ seed, words[i] ^ K1);
  if (count % 2) seed = fold(words[count - 1] ^ K0 ^ seed, K1);
  return fold(seed ^ K2, K3);
}

static INLINE u64 hash(const u64 *state, u64 words) {
  if (SAME_HASH) return 0x5851F42D4C957F2D;
  return words == 1 ? fold(*state ^ K0, K1) * K2 : hash_words(K3, state, words);
}

/* --- symmetry: a stored state stands for its orbit, all states that renamings make of it ---

   The members of all sorts are numbered through, and `names` gives each its new number.  Without
   reduction MEMBERS is 0.  A count of states or steps has COUNT_WORDS words, the lowest first. */

enum { MOST_MEMBERS = 255 };
extern const u64 MEMBERS, COUNT_WORDS;

/* Turns the state into its representative, and says by which names. */
typedef void (*Canonical)(const void *group, u64 *state, u8 *names);
/* Of members that may be exchanged in the state, one gets their number in `twins`, the others 0. */
typedef void (*Orbit)(const void *group, const u64 *state, u64 *size, u64 *twins);
typedef u64 (*RenameProcess)(u64 process, const u8 *names);

typedef struct {
  Canonical canonical; /* see symmetry.c */
  Orbit orbit;
  RenameProcess rename_process;
  u8 *order, *ends; /* cells of members that may take each other's names */
  u64 *size, listed;
  u8 *list; /* of a small group, all renamings but the identity */
} Group;

static INLINE void identity(u8 *names) {
  for (u64 i = 0; i < MEMBERS; i++) names[i] = i;
}

/* --- the arena: every state once, in the order of discovery; its place there is its index --- */

extern const u64 SEGMENT_BITS;
extern const u64 COMPRESSED, STORED_WORDS; /* see compression.py; else a state is stored as it is */

/* In place; false if a dictionary is full.  `source` is a similar state, with its stored form.
   With a `queue`, the numbers in the result may be missing until it is flushed: see dictionary.c. */
typedef u64 (*Compress)(void *dictionaries, u64 *state, const u64 *source, const u64 *stored, u64 *queue);
typedef u64 (*Flush)(u64 *queue);
typedef void (*Decompress)(void *dictionaries, const u64 *stored, u64 *state);

typedef struct {
  u64 *table, lines, index_bits;
  u64 **segments; /* of the arena, 2^SEGMENT_BITS states each; they never move */
  u64 limit;      /* arena and table have room for the indices below it */
  u64 alone;      /* only one thread inserts */
  Group *group;
  Compress compress;
  Flush flush;
  Decompress decompress;
  void *dictionaries;
  u64 *zeros; /* a state, and its stored form as well */
  u64 padding1[4];
  u64 stop;  /* asks every thread to return soon */
  u64 pause; /* the same, but no thread abandons the state that it is stepping */
  u64 padding2[6];
  u64 next; /* the first index that no thread has reserved */
} Store;

static INLINE u64 *stored_at(const Store *store, u64 index) {
  return store->segments[index >> SEGMENT_BITS] + (index & ((1ull << SEGMENT_BITS) - 1)) * STORED_WORDS;
}

/* The state as the model reads it; `buffer` has WORDS + 1 words. */
static INLINE const u64 *from_stored(const Store *store, const u64 *stored, u64 *buffer) {
  if (COMPRESSED) store->decompress(store->dictionaries, stored, buffer);
  return COMPRESSED ? buffer : stored;
}

static INLINE const u64 *state_at(const Store *store, u64 index, u64 *buffer) {
  return from_stored(store, stored_at(store, index), buffer);
}

/* Turns a state into its representative.  `names` may be null. */
static INLINE void represent(const Store *store, u64 *state, u8 *names) {
  u8 unwanted[MOST_MEMBERS];
  if (MEMBERS) store->group->canonical(store->group, state, names ? names : unwanted);
}

/* Turns a successor into what the arena holds for it; false if a dictionary is full.  That cannot
   happen for a state that has been stored: its values have their numbers. */
static INLINE bool to_stored(const Store *store, u64 *state, const u64 *source, const u64 *stored, u8 *names) {
  represent(store, state, names);
  return !COMPRESSED || store->compress(store->dictionaries, state, source, stored, 0);
}

/* --- the hash table ---

   An array of cache lines with eight slots each; 0 is an empty slot.  The upper bits of the hash
   choose a line, and a full line overflows into the next.  A line fills from the left, and a slot
   never changes until the table grows.  So a lookup may end at a line with an empty slot.

   A slot holds a tag above the state's index plus 1.  Equal tags are followed by a comparison of the
   states: the search is exact.  Beside a short index the tag is all the bits that choose the line,
   so the table can grow without reading the states.  Beside a long one it is the lowest bits. */

enum { LINE_SLOTS = 8, SHORT_INDEX_BITS = 28, INDEX_BITS = 40 };
extern const u64 TAG_BITS;

struct scan { u32 matching, empty; }; /* a bit for each slot of a line */

/* Reads a line once, while other threads may fill it.  A slot matches if `slot & mask == wanted`. */
static INLINE struct scan scan_line(const u64 *line, u64 mask, u64 wanted) {
  u32 matching = 0, empty = 0;
#ifdef BITCODE /* Clang turns this builtin into a vector comparison that suits any processor. */
  typedef long long Slots __attribute__((vector_size(64)));
  Slots slots = *(const volatile Slots *)line, none = {0};
  matching = __builtin_ia32_cmpq512_mask(slots & (i64)mask, none + (i64)wanted, 0, 0xFF);
  empty = __builtin_ia32_cmpq512_mask(slots, none, 0, 0xFF);
#else
  for (int i = 0; i < LINE_SLOTS; i++) {
    u64 slot = LOAD(line + i, RELAXED);
    matching |= ((slot & mask) == wanted) << i;
    empty |= (slot == 0) << i;
  }
#endif
  return (struct scan){matching, empty};
}

static INLINE u64 *home_line(const Store *store, u64 hash) {
  return store->table + LINE_SLOTS * scale(hash & ~0ull << SHORT_INDEX_BITS, store->lines);
}

static INLINE u64 *next_line(const Store *store, u64 *line) {
  line += LINE_SLOTS;
  return line == store->table + LINE_SLOTS * store->lines ? store->table : line;
}

static INLINE u64 tag_of(const Store *store, u64 hash) {
  if (store->index_bits == SHORT_INDEX_BITS) return hash & ~0ull << SHORT_INDEX_BITS;
  return (hash & ((1ull << TAG_BITS) - 1)) << INDEX_BITS;
}

/* The acquire pairs with the release in search.c: the state is in the arena by now. */
static INLINE u64 index_in(const Store *store, const u64 *slot) {
  return (LOAD(slot, ACQUIRE) & ((1ull << store->index_bits) - 1)) - 1;
}

static INLINE struct scan scan_tags(const Store *store, const u64 *line, u64 hash) {
  struct scan found = scan_line(line, ~0ull << store->index_bits, tag_of(store, hash));
  found.matching &= ~found.empty; /* an empty slot has the tag 0 */
  return found;
}

/* The index of a packed state; or -1, and in `free` the slot where it belongs. */
static INLINE i64 probe(const Store *store, const u64 *state, u64 hash, u64 **free) {
  for (u64 *line = home_line(store, hash);; line = next_line(store, line)) {
    struct scan found = scan_tags(store, line, hash);
    for (u64 left = found.matching; left; left &= left - 1) {
      u64 index = index_in(store, line + lowest_bit(left));
      if (equal(stored_at(store, index), state, STORED_WORDS)) return index;
    }
    if (found.empty) {
      *free = line + lowest_bit(found.empty);
      return -1;
    }
  }
}

static inline i64 lookup(const Store *store, const u64 *state) {
  u64 *free;
  return probe(store, state, hash(state, STORED_WORDS), &free);
}

/* --- candidates for initial states: one value for each variable that begins with a choice --- */

typedef struct {
  u64 offset, width; /* in bits */
  u64 count, *values; /* each value takes whole words */
} Choice;

typedef struct {
  u64 count;
  Choice **choices;
  u64 *base;                  /* the state without any choice */
  u64 *digits, *saved_digits; /* the value taken of each choice; the last changes fastest */
  u64 *state;
  u64 done;
  u64 most_inside, limited; /* a limit on states, and whether there was one more */
} Initial;

static inline void choose(u64 *state, const Choice *choice, u64 digit) {
  const u64 *value = choice->values + (choice->width + 63) / 64 * digit;
  u64 *word = state + choice->offset / 64, shift = choice->offset % 64;
  for (u64 done = 0; done < choice->width; done += 64, word++, value++) {
    u64 width = min(choice->width - done, 64), mask = ~0ull >> (64 - width);
    word[0] = (word[0] & ~(mask << shift)) | *value << shift;
    if (shift + width > 64) word[1] = (word[1] & ~(mask >> (64 - shift))) | *value >> (64 - shift);
  }
}
