// The folders and empty files of the box over which a plain process gets its mounts.
//
// A mount point that is missing is made, and stays after the replica. A later mount at that path may need the other kind.
// The kernel takes a mount away from every namespace when its mount point is removed, so there are three cases:
//
//   made here, empty and unused    It is replaced. An extended attribute marks it, and each user holds a shared flock(2).
//   any other that is empty        It stays. This process gets a read-only stand-in for the folder above it, in which
//                                  all other entries of that folder are mounted as they are.
//   not empty                      ENOTDIR or EISDIR: the mount would hide something else than was meant.
//
// All functions need a mount namespace of this process's own. They return 0 and set errno on failure.
#pragma once

// Makes `path` a folder or a file, and the folders above it. The lock lasts until this process ends.
// `in_own_mount`: it lies in another mount of this process. That gets no stand-in, since the service writes there.
int MakeMountPoint(char* path, int folder, int in_own_mount);

// After the last MakeMountPoint. Without it, new files in a stand-in would end with the replica.
int SealStandIns(void);
