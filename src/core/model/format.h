// Which documents earlier versions of the program would damage.
//
// Like a form of a newer edition: a clerk with the old one copies the boxes that he knows and loses the rest,
// and nobody can tell the copy from the whole. Version 0.1 copies a document without the fields that it does
// not know, under the same stamp. So each document has a format: the least that keeps it whole. Documents of
// format 1 are as 0.1 writes them. wire/ packs those of a later format so that a program below it refuses
// them, and a node takes them only when every member knows their format (intent/format_check.h).
//
// Format 2 is a service with any of the fields that core/model/fields.cc names, and a later format one with those
// that format.cc lists for it. Once a release has a format, a further field needs the next one: formats that were released
// do not change.
//
// What a member knows follows from the version in its metadata, which all versions pass on. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/model/document.h"

namespace hs {

using Format = std::uint32_t;
inline constexpr Format kFormatFirst = 1;
inline constexpr Format kFormatSecond = 2;
inline constexpr Format kFormatThird = 3;
inline constexpr Format kFormatLatest = 4;  // this program's

// "0.2.0": the first version that knows the format, which is one from kFormatFirst to kFormatLatest.
std::string_view VersionOf(Format format);
// What a version of the program knows, as far as this one can tell: at most kFormatLatest. A version that is
// no number is somebody's own build and counts as this program.
Format FormatOfVersion(std::string_view version);

// Of the key of a kind of document that 0.1 does not have: `quota/` and this. 0.1 refuses a whole table of contents for one
// kind of key that it does not know; removed, such a document is to it a quota that was lifted. `kind`: volume, done,
// fallback, secret, run, access.
std::string LaterSubject(std::string_view kind, std::string_view name);

Format FormatOf(const DocumentBody& body);
// The first thing in it that needs this format, as people write it: "web uses ulimits". Empty: nothing does.
std::string WhatNeeds(const DocumentBody& body, Format format);

}  // namespace hs
