# Also for the small programs, which link nothing else of runtime/http.
hs_library(hs_http_parser DEPS hs_base)
