// Preloaded into an agent and its programs: keeps what a disk is sure to have, and cuts the power at one moment.
//
// A file is as it was when it was synced last. A name is there when its directory was synced since. Everything else is
// lost, which is the worst that a file system may do. The folder of this library gets for each inode its content (`f` and
// its number) or its list of names (`d` and its number). `data` there names the data directory. At the sync whose number
// `cut` has, all programs that loaded the library are killed before anything of it counts. 0: at none.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static char data[256];
static char kept[256];

// A further link keeps a new file from getting the number of a deleted one, whose name the disk may still have.
static void Pin(int folder, const char* path, ino_t inode) {
  char name[PATH_MAX];
  snprintf(name, sizeof name, "%s/p%lu", kept, (unsigned long)inode);
  if (linkat(folder, path, AT_FDCWD, name, AT_SYMLINK_FOLLOW) != 0) return;  // It has one, or is deleted.
}

static void Copy(const char* from, ino_t inode) {
  char draft[PATH_MAX], name[PATH_MAX], bytes[1 << 16];
  Pin(AT_FDCWD, from, inode);
  snprintf(draft, sizeof draft, "%s/draft", kept);
  snprintf(name, sizeof name, "%s/f%lu", kept, (unsigned long)inode);
  const int in = open(from, O_RDONLY | O_CLOEXEC), out = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  for (ssize_t got; in >= 0 && (got = read(in, bytes, sizeof bytes)) > 0;)
    if (write(out, bytes, (size_t)got) != got) abort();
  close(in);
  close(out);
  rename(draft, name);
}

static void List(const char* folder, ino_t inode) {
  char draft[PATH_MAX], name[PATH_MAX];
  snprintf(draft, sizeof draft, "%s/draft", kept);
  snprintf(name, sizeof name, "%s/d%lu", kept, (unsigned long)inode);
  FILE* out = fopen(draft, "we");
  DIR* names = opendir(folder);
  for (struct dirent* one; names != NULL && (one = readdir(names)) != NULL;) {
    struct stat info;
    if (strcmp(one->d_name, ".") == 0 || strcmp(one->d_name, "..") == 0) continue;
    if (fstatat(dirfd(names), one->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0) continue;
    if (!S_ISREG(info.st_mode) && !S_ISDIR(info.st_mode)) continue;
    if (S_ISREG(info.st_mode)) Pin(dirfd(names), one->d_name, info.st_ino);
    fprintf(out, "%c %lu %o %s\n", S_ISDIR(info.st_mode) ? 'd' : 'f', (unsigned long)info.st_ino, info.st_mode & 07777,
            one->d_name);
  }
  if (names != NULL) closedir(names);
  fclose(out);
  rename(draft, name);
}

static int KeepOne(const char* path, const struct stat* info, int kind, struct FTW* place) {
  (void)place;
  if (kind == FTW_F && S_ISREG(info->st_mode)) Copy(path, info->st_ino);
  if (kind == FTW_D) List(path, info->st_ino);
  return 0;
}

static void Read(const char* name, char* into, size_t size) {
  char path[512];
  snprintf(path, sizeof path, "%s/%s", kept, name);
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  const ssize_t got = file < 0 ? 0 : read(file, into, size - 1);
  into[got < 0 ? 0 : got] = '\0';
  close(file);
}

__attribute__((constructor)) static void FindFolder(void) {
  Dl_info self;
  if (dladdr((void*)&Copy, &self) == 0 || self.dli_fname[0] != '/') return;
  snprintf(kept, sizeof kept, "%s", self.dli_fname);
  *strrchr(kept, '/') = '\0';
  Read("data", data, sizeof data);
}

// Of all programs that ever synced here; each has a group of its own.
static void CutPower(void) {
  char groups[4096], *rest = groups;
  Read("groups", groups, sizeof groups);
  for (char* one; (one = strsep(&rest, "\n")) != NULL && *one != '\0';)
    if (atoi(one) != getpgrp()) kill(-atoi(one), SIGKILL);
  kill(0, SIGKILL);
}

static void NoteGroup(void) {
  static pid_t noted;
  char path[512];
  if (noted == getpgrp()) return;
  noted = getpgrp();
  snprintf(path, sizeof path, "%s/groups", kept);
  FILE* out = fopen(path, "ae");
  fprintf(out, "%d\n", noted);
  fclose(out);
}

// Counts this sync over all processes and threads, and keeps what it brings to the disk.
static void Keep(int fd, int everything) {
  char link[64], path[PATH_MAX], count_path[512], digits[16] = "", cut[16];
  struct stat info;
  if (data[0] == '\0') return;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const ssize_t size = readlink(link, path, sizeof path - 1);
  if (size < 0 || strncmp(path, data, strlen(data)) != 0 || fstat(fd, &info) != 0) return;
  path[size] = '\0';
  snprintf(count_path, sizeof count_path, "%s/count", kept);
  const int count = open(count_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  flock(count, LOCK_EX);
  NoteGroup();
  if (pread(count, digits, sizeof digits - 1, 0) < 0) abort();
  const int number = atoi(digits) + 1;
  Read("cut", cut, sizeof cut);
  if (atoi(cut) != 0 && number >= atoi(cut)) CutPower();  // the one that counted first ends all of them
  snprintf(digits, sizeof digits, "%d", number);
  if (pwrite(count, digits, strlen(digits), 0) < 0) abort();
  if (everything) {
    nftw(data, KeepOne, 32, FTW_PHYS);
  } else if (S_ISDIR(info.st_mode)) {
    List(path, info.st_ino);
  } else {
    Copy(link, info.st_ino);
  }
  close(count);
}

#define INSTEAD_OF(name, everything)                            \
  int name(int fd) {                                            \
    static int (*real)(int);                                    \
    if (real == NULL) *(void**)&real = dlsym(RTLD_NEXT, #name); \
    Keep(fd, everything);                                       \
    return real(fd);                                            \
  }
INSTEAD_OF(fsync, 0)
INSTEAD_OF(fdatasync, 0)
INSTEAD_OF(syncfs, 1)
