// Any text as a service file of Consul, in HCL and in JSON: bodies that are JSON, or one line that says what
// is wrong.

#include <boost/json/parse.hpp>

#include "consul/api/files/service_files.h"
#include "fuzz.h"

QUORATE_FUZZ(service_file) {
  using quorate::fuzz::require;
  namespace files = quorate::api::files;
  for (const auto syntax : {files::Syntax::hcl, files::Syntax::json}) {
    const auto read = files::parse_service_file(input, syntax, "web.conf");
    if (!read) {
      require(read.error().starts_with("web.conf:"),
              "a refusal that does not name its file: " + read.error());
      require(!read.error().contains('\n'), "a refusal of several lines: " + read.error());
      continue;
    }
    for (const auto& each : read->registrations) {
      const auto body = boost::json::parse(each.body, {}, {.max_depth = 128}).as_object();
      require(!each.id.empty() && body.contains("Name"), "a registration without a name: " + each.body);
      require(!body.contains("Token"), "a token in a body: " + each.body);
    }
  }
}
