// The verbs of the binary that run or describe a server. Each takes the words behind the verb and gives the
// exit code.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int serve(std::vector<std::string> args);
int serve_joined(std::vector<std::string> args);          // serve, with --join
int serve_as_etcd(const std::vector<std::string>& args);  // which runs without being told anything, too
[[nodiscard]] bool told_by_environment();                 // whether etcd's variables say what to serve
int dev(std::vector<std::string> args);
int recover(std::vector<std::string> args);
int node_key(std::vector<std::string> args);
int sim(std::vector<std::string> args);
int lab(std::vector<std::string> args);
int version(std::vector<std::string> args);
int etcd_version();  // --version: with the line in front that those who run etcd look for

}  // namespace quorate::cli
