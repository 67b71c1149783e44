// A preloaded library that delays a few file, socket and futex calls at random, as a busy machine does.
// It exposes tests that rely on the order or the speed of concurrent work.

#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

// Most delays are short. The long ones let other threads overtake by several steps.
enum { SHORT_US = 20000, LONG_US = 400000, LONG_ONE_IN = 4 };

static void delay_one_in(int calls) {
  static __thread unsigned seed;
  if (seed == 0) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    seed = now.tv_nsec;
  }
  if (rand_r(&seed) % calls != 0) return;
  int saved = errno;
  int limit_us = rand_r(&seed) % LONG_ONE_IN == 0 ? LONG_US : SHORT_US;
  usleep(rand_r(&seed) % limit_us);
  errno = saved;
}

// Each wrapped function takes at most seven integers or pointers, so one signature forwards them all.
typedef long Function(long, long, long, long, long, long, long);

#define WRAP(name, one_in)                                                      \
  Function delayed_##name __asm__(#name);                                       \
  long delayed_##name(long a, long b, long c, long d, long e, long f, long g) { \
    static Function *real;                                                      \
    if (real == NULL) real = dlsym(RTLD_NEXT, #name);                           \
    delay_one_in(one_in);                                                       \
    return real(a, b, c, d, e, f, g);                                           \
  }

// The more often a node makes a call, the more rarely it is delayed.
WRAP(rename, 8)
WRAP(fsync, 12)
WRAP(fdatasync, 12)
WRAP(mkdir, 16)
WRAP(unlink, 16)
WRAP(open64, 40)
WRAP(writev, 100)
WRAP(sendmsg, 400)
WRAP(epoll_wait, 400)
// Rust's locks and channels call futex through this function.
WRAP(syscall, 400)
