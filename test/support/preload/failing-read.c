/*
 * Loaded before the C library (LD_PRELOAD): makes positioned reads fail with EIO, in the engine's native code as well.
 *
 * KEELSON_TEST_ORDER names a file. Reads fail for as long as their path fits the pattern in that file (see glob(7); '*'
 * crosses slashes). If KEELSON_TEST_THREAD is set, they fail only in the threads whose name starts with its value.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include "order.h"

static bool is_chosen_thread() {
  char name[16] = "";
  const char *prefix = getenv("KEELSON_TEST_THREAD");
  if (prefix == nullptr) return true;
  pthread_getname_np(pthread_self(), name, sizeof name);
  return strncmp(name, prefix, strlen(prefix)) == 0;
}

ssize_t pread64(int fd, void *buffer, size_t bytes, off64_t offset) {
  if (is_chosen_thread() && is_ordered(fd)) {
    errno = EIO;
    return -1;
  }
  ssize_t (*real)(int, void *, size_t, off64_t) = dlsym(RTLD_NEXT, "pread64");
  return real(fd, buffer, bytes, offset);
}

ssize_t pread(int fd, void *buffer, size_t bytes, off_t offset) { return pread64(fd, buffer, bytes, offset); }
