// A POSIX ACL as the kernel keeps it in an extended attribute <-> the text that tar archives carry: acl(5).
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace hs::bundle {

inline constexpr const char* kAccessAcl = "system.posix_acl_access";
inline constexpr const char* kDefaultAcl = "system.posix_acl_default";

// Users and groups are numbers.
std::string AclText(std::string_view attribute);

// Takes the forms of GNU tar, star and libarchive. A name without a number is looked up in what LoadAccountNames has read.
Result<std::string> AclAttribute(std::string_view text);

// Reads /etc/passwd and /etc/group, which a confined process cannot reach.
void LoadAccountNames();

// The lower nine bits of the mode of a file with this access ACL.
mode_t ModeOfAcl(std::string_view attribute);
// True: it says no more than a mode, and the kernel does not store it.
bool IsMinimalAcl(std::string_view attribute);

}  // namespace hs::bundle
