#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* True if the path of `fd` fits the pattern in the file that KEELSON_TEST_ORDER names. */
static bool is_ordered(int fd) {
  char link[64], path[4096], pattern[4096];
  const char *order = getenv("KEELSON_TEST_ORDER");
  FILE *file = order == nullptr ? nullptr : fopen(order, "r");
  if (file == nullptr) return false;
  pattern[fread(pattern, 1, sizeof pattern - 1, file)] = 0;
  fclose(file);
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length < 0) return false;
  path[length] = 0;
  return pattern[0] != 0 && fnmatch(pattern, path, FNM_EXTMATCH) == 0;
}
