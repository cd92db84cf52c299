/* The record that the detailed code of a model fills in for every step and every failure. */
#pragma once
#include "kernel.h"

/* The kinds of records that describe steps.  native/record.py has all kinds, and the fields. */
enum { TAKEN, NOT_TAKEN, STEP_PROPERTY };

struct record {
  i64 what, action, kind, site, process, bound, result, property;
  u64 arguments[];
};
