/*
 * Loaded before the C library (LD_PRELOAD): ends the process with SIGKILL just before it changes something on its disk, the engine's
 * native code included.
 *
 * KEELSON_TEST_ORDER names a file that says "N DIRECTORY". From the first change on that finds it, changes below the directory are
 * counted, and the N-th does not happen. Each one before it adds a byte to a file beside, `order.changes`.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long left = -1;
static char below[4096];
static int changes = -1;

#define REAL(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

static bool has_order() {
  const char *order = getenv("KEELSON_TEST_ORDER");
  char path[4096];
  FILE *file = left >= 0 || order == nullptr ? nullptr : fopen(order, "r");
  if (file == nullptr) return left >= 0;
  if (fscanf(file, "%ld %4095s", &left, below) != 2) abort();
  fclose(file);
  snprintf(path, sizeof path, "%s.changes", order);
  changes = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
  return true;
}

/* Names of locks are no part of what is kept. */
static void before_change(const char *path) {
  /* RocksDB reaches its directory through a descriptor. */
  char link[64], directory[4096] = "";
  int fd;
  if (sscanf(path, "/proc/self/fd/%d/", &fd) == 1) {
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, directory, sizeof directory - 2) > 0) path = strcat(directory, "/");
  }
  pthread_mutex_lock(&lock);
  if (has_order() && strncmp(path, below, strlen(below)) == 0 && strstr(path, "/lock.") == nullptr) {
    if (--left == 0) {
      kill(getpid(), SIGKILL);
      for (;;) pause();
    }
    REAL(write)(changes, ".", 1);
  }
  pthread_mutex_unlock(&lock);
}

static void before_change_of(int fd) {
  char link[64], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length <= 0 || path[0] != '/') return;
  path[length] = 0;
  before_change(path);
}

#define OF_PATH(name, path, parameters, ...) \
  int name parameters { before_change(path); return REAL(name)(__VA_ARGS__); }
#define OF_FD(type, name, parameters, ...) \
  type name parameters { before_change_of(fd); return REAL(name)(__VA_ARGS__); }

OF_PATH(rename, to, (const char *from, const char *to), from, to)
OF_PATH(link, to, (const char *from, const char *to), from, to)
OF_PATH(unlink, path, (const char *path), path)
OF_PATH(rmdir, path, (const char *path), path)
OF_PATH(mkdir, path, (const char *path, mode_t mode), path, mode)
OF_FD(int, fsync, (int fd), fd)
OF_FD(int, fdatasync, (int fd), fd)
OF_FD(int, ftruncate, (int fd, off_t bytes), fd, bytes)
OF_FD(int, ftruncate64, (int fd, off64_t bytes), fd, bytes)
OF_FD(ssize_t, write, (int fd, const void *bytes, size_t count), fd, bytes, count)
OF_FD(ssize_t, pwrite, (int fd, const void *bytes, size_t count, off_t at), fd, bytes, count, at)
OF_FD(ssize_t, pwrite64, (int fd, const void *bytes, size_t count, off64_t at), fd, bytes, count, at)
OF_FD(ssize_t, pwritev, (int fd, const struct iovec *parts, int count, off_t at), fd, parts, count, at)
OF_FD(ssize_t, pwritev64, (int fd, const struct iovec *parts, int count, off64_t at), fd, parts, count, at)
