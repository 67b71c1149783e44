// A preloaded library that advances the wall clock and the monotonic clock together, as if time had really passed.
// The file $SKIPPED_SECONDS_FILE has the offset. libfaketime can't give the two clocks different offsets.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int32_t NONE = 0;
static const volatile int32_t *skipped_seconds = &NONE;

__attribute__((constructor)) static void map_offset(void) {
  int file = open(getenv("SKIPPED_SECONDS_FILE"), O_RDONLY);
  skipped_seconds = mmap(NULL, sizeof NONE, PROT_READ, MAP_SHARED, file, 0);
  if (skipped_seconds == MAP_FAILED) abort();
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  static int (*next)(clockid_t, struct timespec *);
  if (!next) next = dlsym(RTLD_NEXT, "clock_gettime");

  int result = next(clock, time);
  if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC)) time->tv_sec += *skipped_seconds;
  return result;
}

// Rust's timed waits pass an absolute deadline, which the kernel compares with its own monotonic clock.
long syscall(long number, ...) {
  static long (*next)(long, ...);
  if (!next) next = dlsym(RTLD_NEXT, "syscall");

  long words[6];
  va_list list;
  va_start(list, number);
  for (int index = 0; index < 6; index++) words[index] = va_arg(list, long);
  va_end(list);

  struct timespec deadline;
  if (number == SYS_futex && ((int)words[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && words[3]) {
    deadline = *(struct timespec *)words[3];
    deadline.tv_sec -= *skipped_seconds;
    if (deadline.tv_sec < 0) deadline.tv_sec = 0;
    words[3] = (long)&deadline;
  }
  return next(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}
