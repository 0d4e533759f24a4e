// Preloaded into the User-Mode Linux kernel. System calls are many times slower there than on real hardware, so the guest's
// clock runs slower too. Otherwise timeouts that suit real machines would expire.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>

static const long long slowdown = 8;
static const long long second = 1000000000;

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_timer_settime)(timer_t, int, const struct itimerspec *, struct itimerspec *);

__attribute__((constructor)) static void find_real_functions(void) {
  real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  real_timer_settime = dlsym(RTLD_NEXT, "timer_settime");
}

static struct timespec scaled(struct timespec time, long long factor, long long divisor) {
  long long nanoseconds = (time.tv_sec * second + time.tv_nsec) * factor / divisor;
  return (struct timespec){nanoseconds / second, nanoseconds % second};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = real_clock_gettime(clock, time);
  if (result == 0 && clock == CLOCK_MONOTONIC) *time = scaled(*time, 1, slowdown);
  return result;
}

int timer_settime(timer_t timer, int flags, const struct itimerspec *value, struct itimerspec *old) {
  struct itimerspec slow = {scaled(value->it_interval, slowdown, 1), scaled(value->it_value, slowdown, 1)};
  return real_timer_settime(timer, flags, &slow, old);
}
