// When the certificates that a node shows expire, for the dashboard and for the alert.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"
#include "dashboard/report.h"

namespace quorate::server {

// It reads the files, and adds the certificate of the chain that ends first.
void add_certificate(std::vector<dashboard::Certificate>& to, const std::string& keyspace,
                     const tls::Settings& settings);

void write_certificate_metrics(std::string& out, const Config& node, const Keyspace& keyspace);

}  // namespace quorate::server
