// Beast's HTTP. Every file includes it through this header, since the linker keeps one copy of the parser.
//
// The parser is compiled without its assertions. In Boost 1.81 one of them aborts on valid input: an empty chunked body
// that arrives as "0\r\n", "\r" and "\n".
#pragma once

#define BOOST_DISABLE_ASSERTS
#include <boost/beast/http/basic_parser.hpp>
#undef BOOST_DISABLE_ASSERTS
#include <boost/assert.hpp>
#include <boost/beast/http.hpp>
