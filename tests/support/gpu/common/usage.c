// Measures the work that a GPU would do, and reports it on standard error.
//
// The stand-ins start no threads, so the CPU time of the calling threads covers all of their work.
#include <time.h>

#include "standin.h"

Usage usage;
// Timed blocks can be nested; only the outermost one counts.
static _Thread_local int timer_depth;

static int64_t clock_ns(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000000000L + time.tv_nsec;
}

int64_t start_driver_timer(void) { return timer_depth++ ? 0 : clock_ns(CLOCK_THREAD_CPUTIME_ID); }

void stop_driver_timer(const int64_t *start_ns) {
    if (!--timer_depth) usage.driver_ns += clock_ns(CLOCK_THREAD_CPUTIME_ID) - *start_ns;
}

// Also called when an encoder or decoder closes, in case the process is killed afterwards.
__attribute__((destructor)) void report_usage(void) {
    if (!(usage.decoded || usage.processed || usage.encoded || usage.uploads.bytes)) return;
    dprintf(STDERR_FILENO,
            "standin: driver=" DRIVER_NAME " pid=%d driver_cpu_us=%ld process_cpu_us=%ld decoded=%ld processed=%ld"
            " encoded=%ld uploaded=%ld uploaded_bytes=%ld downloaded=%ld downloaded_bytes=%ld\n",
            getpid(), usage.driver_ns / 1000, clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1000, usage.decoded,
            usage.processed, usage.encoded, usage.uploads.frames, usage.uploads.bytes, usage.downloads.frames,
            usage.downloads.bytes);
}
