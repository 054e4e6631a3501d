#include "consul/api/files/service_files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/stream_parser.hpp>
#include <fmt/format.h>

#include "consul/api/files/fields.h"
#include "consul/api/files/hcl.h"

namespace quorate::api::files {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;
using Kind = Registration::Kind;

constexpr std::size_t kLargestFile = 16U << 20U;

std::expected<json::object, std::string> parse_json(std::string_view text) {
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return json::object();
  json::stream_parser parser({}, {.allow_comments = true, .allow_trailing_commas = true});
  json::error_code error;
  const std::size_t read = parser.write(text.data(), text.size(), error);
  if (!error) parser.finish(error);
  if (error) {
    const auto line = std::ranges::count(text.substr(0, read), '\n') + 1;
    return std::unexpected(fmt::format("{}: this is not JSON: {}", line, error.message()));
  }
  json::value value = parser.release();
  if (!value.is_object())
    return std::unexpected(R"(1: an object is expected, such as {"service": {"name": "web"}})");
  return std::move(value.get_object());
}

std::string text_of(const json::object& body, std::string_view key) {
  const auto* value = body.if_contains(key);
  return value != nullptr ? std::string(value->get_string()) : "";
}

Registration registration_of(Kind kind, const json::object& block, const std::string& where) {
  json::object body = kind == Kind::service ? service_body(block, where) : check_body(block, where);
  Registration made{kind, text_of(body, "ID"), "", text_of(body, "Token"), ""};
  body.erase("Token");
  if (made.id.empty()) made.id = text_of(body, "Name");
  if (kind == Kind::check && text_of(body, "Name").empty()) body["Name"] = made.id;  // the API needs one
  if (text_of(body, "Name").empty()) throw BadField{where + " has no name"};
  if (auto* checks = body.if_contains("Checks")) {
    for (auto& check : checks->get_array()) {
      const std::string token = text_of(check.get_object(), "Token");
      const std::string service = text_of(check.get_object(), "ServiceID");
      if (!token.empty() && token != made.token)
        throw BadField{where + ": a check's token belongs to its service"};
      if (!service.empty() && service != made.id)
        throw BadField{where + ": a check in it names another service_id"};
      check.get_object().erase("Token");
      check.get_object().erase("ServiceID");
    }
  }
  made.body = json::serialize(body);
  json::error_code error;
  (void)json::parse(made.body, error, {}, {.max_depth = 128});
  if (error) throw BadField{where + " has text that is not UTF-8"};
  return made;
}

std::optional<Syntax> syntax_of(const fs::path& file) {
  const std::string ending = folded(file.extension().string());
  if (ending == ".json") return Syntax::json;
  return ending == ".hcl" ? std::optional(Syntax::hcl) : std::nullopt;
}

std::expected<Definitions, std::string> read_file(const fs::path& file) {
  std::ifstream stream(file, std::ios::binary);
  std::string text;
  for (std::array<char, 4096> piece; stream && text.size() <= kLargestFile;) {
    stream.read(piece.data(), piece.size());
    text.append(piece.data(), static_cast<std::size_t>(stream.gcount()));
  }
  if (text.size() > kLargestFile) return std::unexpected(file.string() + ": the file is larger than 16 MiB");
  if (!stream.eof()) return std::unexpected(file.string() + ": " + std::strerror(errno));
  // A pipe has no ending. HCL does not begin with a brace.
  const auto first = text.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  const Syntax guessed = first != std::string::npos && text[first] == '{' ? Syntax::json : Syntax::hcl;
  return parse_service_file(text, syntax_of(file).value_or(guessed), file.string());
}

std::expected<std::vector<fs::path>, std::string> files_at(const std::string& path,
                                                           std::vector<std::string>& warnings) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector<fs::path>{path};
  std::vector<fs::path> files;
  for (fs::directory_iterator each(path, error), end; !error && each != end; each.increment(error)) {
    std::error_code ignored;
    if (!each->is_directory(ignored)) files.push_back(each->path());
  }
  if (error) return std::unexpected(path + ": " + error.message());
  std::ranges::sort(files);
  std::erase_if(files, [&](const fs::path& file) {
    if (syntax_of(file)) return false;
    warnings.push_back(shown(file.string()) + " is passed over: its name ends neither in .json nor in .hcl");
    return true;
  });
  return files;
}

// Of two with one id the later counts, as in Consul.
void put_in_order(Definitions& all) {
  std::vector<Registration> kept;
  std::map<std::pair<Kind, std::string>, std::size_t> places;
  for (const Kind kind : {Kind::service, Kind::check}) {
    for (const auto& each : all.registrations) {
      if (each.kind != kind) continue;
      const auto [place, fresh] = places.try_emplace({kind, each.id}, kept.size());
      if (fresh) {
        kept.push_back(each);
        continue;
      }
      all.warnings.push_back(fmt::format("{}: {} replaces the {} with the same id in {}", each.origin,
                                         shown(each.id), kind == Kind::service ? "service" : "check",
                                         kept[place->second].origin));
      kept[place->second] = each;
    }
  }
  all.registrations = std::move(kept);
}

}  // namespace

std::expected<Definitions, std::string> parse_service_file(std::string_view text, Syntax syntax,
                                                           const std::string& name) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return std::unexpected(name + ": the file is in UTF-16; save it as UTF-8");
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  const auto top = syntax == Syntax::json ? parse_json(text) : parse_hcl(text);
  if (!top) return std::unexpected(name + ":" + top.error());
  Definitions all;
  std::string others;
  try {
    for (const auto& [key, value] : *top) {
      const std::string what = folded(key);
      const bool service = what == "service" || what == "services";
      if (!service && what != "check" && what != "checks") {
        others += (others.empty() ? "" : ", ") + shown(key);
        continue;
      }
      const auto found = blocks(value, shown(key));
      for (std::size_t i = 0; i < found.size(); ++i) {
        const std::string where = found.size() == 1 ? shown(key) : fmt::format("{}[{}]", shown(key), i);
        all.registrations.push_back(registration_of(service ? Kind::service : Kind::check, *found[i], where));
        all.registrations.back().origin = name;
      }
    }
  } catch (const BadField& bad) {
    return std::unexpected(name + ": " + bad.words);
  }
  if (!others.empty())
    all.warnings.push_back(name + ": only services and checks are read from it, and not: " + others);
  put_in_order(all);
  return all;
}

std::expected<Definitions, std::string> read_service_files(const std::vector<std::string>& paths) {
  Definitions all;
  for (const auto& path : paths) {
    const auto files = files_at(path, all.warnings);
    if (!files) return std::unexpected(files.error());
    for (const auto& file : *files) {
      auto one = read_file(file);
      if (!one) return one;
      std::ranges::move(one->registrations, std::back_inserter(all.registrations));
      std::ranges::move(one->warnings, std::back_inserter(all.warnings));
    }
  }
  put_in_order(all);
  return all;
}

}  // namespace quorate::api::files
