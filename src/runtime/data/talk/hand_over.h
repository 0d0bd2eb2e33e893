// How the agent speaks to the data program of its box: datagrams of one byte, each with an open file.
//
// That neither blocks the agent nor costs it a byte of what people send. Nobody at the other end is an error at once,
// which is how the agent sees that the program does not run.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs {

inline constexpr const char* kPeopleSocket = "data.sock";
inline constexpr const char* kAgentSocket = "agent.sock";

inline constexpr const char* kNewsSocket = "news.sock";  // the agent's: EncodeNews()

inline constexpr char kWorldWord = 'w';       // a file in memory: EncodeWorld()
inline constexpr char kConnectionWord = 'c';  // a TCP connection before its TLS handshake
inline constexpr char kEndWord = 'e';  // the node leaves: end when no copy is here that is nowhere else
inline constexpr char kEndNowWord = 'n';
inline constexpr char kPersonWord = 'p';  // a connection that came to kPeopleSocket while the agent had it
inline constexpr char kThereWord = 't';   // means nothing

// To kNewsSocket, in this order, by a program that ends because it is not needed. No connection that waits is lost so.
inline constexpr char kRestWord = 'r';      // its kAgentSocket
inline constexpr char kListenerWord = 'l';  // its kPeopleSocket

// Which file a program is: changes with each installation. Empty: there is none.
std::string ProgramMark(const std::string& path);

// False: the program does not run, or cannot take more now.
bool PassFile(int socket, const std::string& path, char word, int file);
// Blocks until something comes.
char ReceiveFile(int socket, Fd& passed);
// The size of the next datagram, with its file if it has one. 0: none waits.
std::size_t ReceiveNow(int socket, std::span<char> bytes, Fd& passed);

// A socket that does not block, for this user alone. It takes the place of the one at `path` in one step, so that no
// client finds none. A stream socket listens.
Result<Fd> BindInPlace(const std::string& path, int type);

// To the agent: lost where none listens.
void SendNews(const std::string& path, std::string_view bytes);

Fd MemoryOf(std::string_view bytes);
std::string ReadMemory(int file);

}  // namespace hs
