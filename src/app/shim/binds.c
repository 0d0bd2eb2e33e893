#define _GNU_SOURCE
#include "binds.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mount_points.h"

static const char kSecrets[] = "/run/secrets";
static const unsigned long kKept = MS_NOSUID | MS_NODEV | MS_NOEXEC;  // as statvfs has them too

static char* NextLine(char** text) {
  char* line = *text;
  char* end = strchrnul(line, '\n');
  *text = *end == '\0' ? end : end + 1;
  *end = '\0';
  return line;
}

static const char* Failed(const char* path) {
  static char words[400];
  snprintf(words, sizeof words, "mounting %s: %s", path, strerror(errno));
  return words;
}

// `done`: the orders before `end`, cut into lines.
static int LiesInEarlierMount(const char* place, const char* done, const char* end) {
  for (int line = 1; done < end; done += strlen(done) + 1, ++line) {
    if (line % 3 == 0 && strncmp(place, done, strlen(done)) == 0 && place[strlen(done)] == '/') return 1;
  }
  return 0;
}

// The secrets of other programs of the box, if there are any, are not this one's.
static int MakeSecrets(void) {
  if (mkdir(kSecrets, 0755) != 0 && errno != EEXIST) return 0;
  return mount("homeostat", kSecrets, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0755,size=64k") == 0;
}

const char* BindMounts(char* orders) {
  const char* const first = orders;
  int has_secrets = 0;
  while (*orders != '\0') {
    const int read_only = strcmp(NextLine(&orders), "ro") == 0;
    const char* from = NextLine(&orders);
    char* place = NextLine(&orders);
    if (!has_secrets && strncmp(place, kSecrets, sizeof kSecrets - 1) == 0) {
      if (!MakeSecrets()) return Failed(kSecrets);
      has_secrets = 1;
    }
    struct stat source;
    struct statvfs made;
    if (stat(from, &source) != 0 ||
        !MakeMountPoint(place, S_ISDIR(source.st_mode), LiesInEarlierMount(place, first, from)) ||
        mount(from, place, NULL, MS_BIND, NULL) != 0 || statvfs(place, &made) != 0 ||
        (read_only &&
         mount(NULL, place, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY | (made.f_flag & kKept), NULL) != 0))
      return Failed(place);
  }
  return SealStandIns() ? NULL : Failed("the folder above a mount point");
}

enum { kSharedMax = 64 };

static struct {
  int tree;
  const char* path;
  const char* point;
} held[kSharedMax];
static int held_count;

const char* HoldShared(char* orders) {
  for (; *orders != '\0'; ++held_count) {
    const char* path = NextLine(&orders);
    if (held_count == kSharedMax) return "it has more than 64 shared mounts";
    held[held_count].path = path;
    held[held_count].point = NextLine(&orders);
    held[held_count].tree = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
    if (held[held_count].tree < 0) return Failed(path);
  }
  return NULL;
}

const char* MountShared(void) {
  for (int i = 0; i < held_count; ++i) {
    if (move_mount(held[i].tree, "", AT_FDCWD, held[i].point, MOVE_MOUNT_F_EMPTY_PATH) != 0)
      return Failed(held[i].path);
    close(held[i].tree);
  }
  return NULL;
}
