// Folders and files that a plain process finds in its box's file system, and nobody else there: volumes, secrets, configs.
// Paths that a container shares with its box.
#pragma once

// Mounts them in the mount namespace that this process is in, which must be its own. `orders` is one text, cut into words
// here. Each mount has three lines: "ro" or "rw", where it comes from, and where it is mounted. Parents come first.
//
// Mount points are made as mount_points.h says. Below /run/secrets nothing is left on the box: that folder is one of the
// replica's own.
//
// Returns NULL, or what went wrong.
const char* BindMounts(char* orders);

// Paths of the box whose mounts propagate in both directions. `orders` has two lines for each: the path, and the point below
// the working directory at which it is mounted. Both return NULL, or what went wrong.
//
// HoldShared is called in the box's mount namespace, and takes copies that are peers of the box's mounts. MountShared is called
// in a namespace of the replica's own, whose other mounts are slaves: nothing but what is mounted below the points reaches the box.
const char* HoldShared(char* orders);
const char* MountShared(void);
