/*
 * Loaded before the C library (LD_PRELOAD): makes a sync fail with EIO, of the engine's native code as well.
 *
 * KEELSON_TEST_ORDER names a file. While it exists, the next fsync or fdatasync of a path that fits the pattern in it (see
 * glob(7); '*' crosses slashes) fails without having synced anything, after a while, as disks do. The file is gone then, and all later
 * syncs succeed, as they do on Linux after one that failed.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "order.h"

/* Of two threads that sync at once, one removes the order. */
static bool must_fail(int fd) { return is_ordered(fd) && unlink(getenv("KEELSON_TEST_ORDER")) == 0; }

static int sync_as(const char *name, int fd) {
  if (must_fail(fd)) {
    usleep(700 * 1000);
    errno = EIO;
    return -1;
  }
  int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
  return real(fd);
}

int fsync(int fd) { return sync_as("fsync", fd); }

int fdatasync(int fd) { return sync_as("fdatasync", fd); }
