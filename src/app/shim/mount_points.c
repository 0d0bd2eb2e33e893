#define _GNU_SOURCE
#include "mount_points.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

static const char kMark[] = "trusted.homeostat.mount-point";

enum {
  kStandInsMax = 64,
  kAttemptsMax = 100,  // while other shims change the same mount point
  kAttemptPauseUs = 10 * 1000,
};

static int stand_ins[kStandInsMax];  // their folders, open
static int stand_in_count;

static int Refuse(int error) {
  errno = error;
  return 0;
}

static int MakeEntry(int at, const char* name, int folder) {
  return (folder ? mkdirat(at, name, 0755) : mknodat(at, name, S_IFREG | 0644, 0)) == 0;
}

static int IsMarked(const char* path) { return lgetxattr(path, kMark, NULL, 0) >= 0; }

static int IsDots(const char* name) { return strcmp(name, ".") == 0 || strcmp(name, "..") == 0; }

static int IsEmpty(const char* path, const struct stat* info) {
  if (!S_ISDIR(info->st_mode)) return S_ISREG(info->st_mode) && info->st_size == 0;
  DIR* folder = opendir(path);
  if (folder == NULL) return 0;
  const struct dirent* entry = readdir(folder);
  while (entry != NULL && IsDots(entry->d_name)) entry = readdir(folder);
  closedir(folder);
  return entry == NULL;
}

// A descriptor that holds the lock on what `info` describes, which is still at `path`; or -1.
static int LockPoint(const char* path, const struct stat* info, int how) {
  const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  struct stat locked;
  if (fd >= 0 && flock(fd, how | LOCK_NB) == 0 && fstat(fd, &locked) == 0 && locked.st_nlink > 0 &&
      locked.st_ino == info->st_ino && (locked.st_mode & S_IFMT) == (info->st_mode & S_IFMT))
    return fd;
  if (fd >= 0) close(fd);
  return -1;
}

static int RemoveUnused(const char* path, const struct stat* info) {
  const int lock = IsMarked(path) ? LockPoint(path, info, LOCK_EX) : -1;
  if (lock < 0) return 0;
  const int removed = remove(path) == 0;
  close(lock);
  return removed;
}

static int ShowEntry(int real, int stand_in, const char* name) {
  struct stat info;
  if (fstatat(real, name, &info, AT_SYMLINK_NOFOLLOW) != 0) return errno == ENOENT;
  char from[PATH_MAX] = "";
  if (S_ISLNK(info.st_mode))
    return readlinkat(real, name, from, sizeof from - 1) >= 0 && symlinkat(from, stand_in, name) == 0;
  char to[PATH_MAX];
  snprintf(from, sizeof from, "/proc/self/fd/%d/%s", real, name);
  snprintf(to, sizeof to, "/proc/self/fd/%d/%s", stand_in, name);
  return MakeEntry(stand_in, name, S_ISDIR(info.st_mode)) &&
         mount(from, to, NULL, MS_BIND | MS_REC, NULL) == 0;
}

// Covers `folder` with a stand-in that lacks the entry `left_out`.
static int StandInFor(const char* folder, const char* left_out) {
  if (stand_in_count == kStandInsMax) return Refuse(EMFILE);
  char here[PATH_MAX];
  struct stat info;
  if (getcwd(here, sizeof here) == NULL || stat(folder, &info) != 0) return 0;
  char options[64];
  snprintf(options, sizeof options, "mode=%o,uid=%u,gid=%u", info.st_mode & 07777, info.st_uid, info.st_gid);
  DIR* real = opendir(folder);
  if (real == NULL) return 0;
  // A mount over the root is reached only by "..", until it is made the root.
  const int is_root = strcmp(folder, "/") == 0;
  const int stand_in = mount("homeostat", folder, "tmpfs", MS_NOSUID | MS_NODEV, options) == 0
                           ? open(is_root ? "/.." : folder, O_PATH | O_DIRECTORY | O_CLOEXEC)
                           : -1;
  int shown = stand_in >= 0;
  for (const struct dirent* entry; shown && (entry = readdir(real)) != NULL;) {
    if (!IsDots(entry->d_name) && strcmp(entry->d_name, left_out) != 0)
      shown = ShowEntry(dirfd(real), stand_in, entry->d_name);
  }
  closedir(real);
  if (stand_in >= 0) stand_ins[stand_in_count++] = stand_in;
  return shown && (!is_root || (chroot("/..") == 0 && chdir(here) == 0));
}

static int HideEntry(char* path) {
  char* slash = strrchr(path, '/');
  *slash = '\0';
  const int hidden = StandInFor(slash == path ? "/" : path, slash + 1);
  *slash = '/';
  return hidden;
}

static int MakeOnePoint(char* path, int folder, int is_last, int may_hide) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    struct stat info;
    if (stat(path, &info) != 0) {
      if (MakeEntry(AT_FDCWD, path, folder)) {
        (void)lsetxattr(path, kMark, "", 0, 0);  // without the mark it is never removed
      } else if (errno != EEXIST) {
        return 0;
      }
    } else if (!S_ISDIR(info.st_mode) == !folder) {
      if (!is_last || !IsMarked(path) || LockPoint(path, &info, LOCK_SH) >= 0) return 1;
      usleep(kAttemptPauseUs);
    } else if (!IsEmpty(path, &info)) {
      return Refuse(folder ? ENOTDIR : EISDIR);
    } else if (!RemoveUnused(path, &info)) {
      if (!may_hide) return Refuse(folder ? ENOTDIR : EISDIR);
      if (!HideEntry(path)) return 0;
    }
  }
  return Refuse(EBUSY);
}

int MakeMountPoint(char* path, int folder, int in_own_mount) {
  for (char* at = strchr(path + 1, '/'); at != NULL; at = strchr(at + 1, '/')) {
    *at = '\0';
    const int made = MakeOnePoint(path, 1, 0, !in_own_mount);
    *at = '/';
    if (!made) return 0;
  }
  return MakeOnePoint(path, folder, 1, !in_own_mount);
}

int SealStandIns(void) {
  while (stand_in_count > 0) {
    const int stand_in = stand_ins[--stand_in_count];
    char path[32];
    snprintf(path, sizeof path, "/proc/self/fd/%d", stand_in);
    if (mount(NULL, path, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY | MS_NOSUID | MS_NODEV, NULL) != 0) return 0;
    close(stand_in);
  }
  return 1;
}
