// In fmt 9, every unit that logs or calls format_to compiles the whole formatter. This leaves that to fmt.cc.
#pragma once

#include <fmt/format.h>

#if FMT_VERSION / 10000 == 9
extern template void fmt::detail::vformat_to<char>(buffer<char>&, string_view, format_args, locale_ref);
#endif
