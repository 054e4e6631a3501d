#include "consul/verbs/service.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "consul/api/files/service_files.h"
#include "consul/verbs/listing.h"

namespace quorate::cli {
namespace {

using api::files::Registration;

struct ServiceFlags {
  std::vector<std::string> files;
  std::string name, id, address;
  std::uint16_t port = 0;
  std::vector<std::string> tags, meta;
  std::string http, tcp, grpc, ttl;
  std::string interval = "10s";
};

std::string noun_of(const Registration& what) {
  return what.kind == Registration::Kind::service ? "service" : "check";
}

std::vector<Registration> registrations_in(const std::vector<std::string>& files) {
  auto read = api::files::read_service_files(files);
  if (!read) throw Failure{kInvalidInput, read.error()};
  for (const auto& warning : read->warnings) print_warning(warning);
  if (read->registrations.empty()) throw Failure{kInvalidInput, "The files define no service and no check"};
  return std::move(read->registrations);
}

Registration registration_by(const ServiceFlags& flags) {
  if (flags.name.empty()) throw Failure{kBadArguments, "Give a service file, or --name"};
  const auto duration = [](const std::string& text) {
    return fmt::format("{}ns", parse_duration(text).count());
  };
  boost::json::object meta;
  for (const auto& pair : flags.meta) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos)
      throw Failure{kBadArguments, "--meta is KEY=VALUE, and not " + printable(pair)};
    meta[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  boost::json::array checks;
  for (const auto& [kind, target] :
       {std::pair{"HTTP", flags.http}, {"TCP", flags.tcp}, {"GRPC", flags.grpc}}) {
    if (!target.empty())
      checks.push_back(boost::json::object{{kind, target}, {"Interval", duration(flags.interval)}});
  }
  if (!flags.ttl.empty()) checks.emplace_back(boost::json::object()).as_object()["TTL"] = duration(flags.ttl);
  const std::string id = flags.id.empty() ? flags.name : flags.id;
  const boost::json::object body{{"ID", id},
                                 {"Name", flags.name},
                                 {"Address", flags.address},
                                 {"Port", flags.port},
                                 {"Tags", boost::json::array(flags.tags.begin(), flags.tags.end())},
                                 {"Meta", meta},
                                 {"Checks", checks}};
  return {Registration::Kind::service, id, boost::json::serialize(body), "", ""};
}

void tell_done(Format format, const char* done, const Registration& what, const Agents& agents) {
  if (format == Format::json) {
    print(boost::json::serialize(
              boost::json::object{{noun_of(what), what.id}, {"endpoint", agents.current()}}) +
          "\n");
  } else {
    print(fmt::format("{} {} {} at {}\n", done, noun_of(what), printable(what.id), agents.current()));
  }
}

int register_services(Agents agents, const ServiceFlags& flags, Format format) {
  for (const auto& each :
       flags.files.empty() ? std::vector{registration_by(flags)} : registrations_in(flags.files)) {
    const char* target = each.kind == Registration::Kind::service
                             ? "/v1/agent/service/register?replace-existing-checks=true"
                             : "/v1/agent/check/register";
    try {
      agents.ask({"PUT", target, each.body, each.token});
    } catch (Failure& failure) {
      if (!each.origin.empty())
        failure.text = fmt::format("{}: {}: {}", each.origin, printable(each.id), failure.text);
      throw;
    }
    tell_done(format, "Registered", each, agents);
  }
  return kOk;
}

// Only the node where it was registered knows it.
void deregister_one(Agents& agents, const Registration& what, Format format) {
  const std::string target = "/v1/agent/" + noun_of(what) + "/deregister/" + api::checks::escaped(what.id);
  std::string reasons;
  for (std::size_t tried = 0; tried < agents.size(); ++tried, agents.next()) {
    const auto answer = agents.ask_current({"PUT", target, "", what.token});
    if (answer && answer->status == 200) return tell_done(format, "Deregistered", what, agents);
    if (answer && answer->status != 404) throw agents.refusal(*answer);
    if (!answer && answer.error().sent)
      throw Failure{kError, answer.error().why + ". It may have been done."};
    reasons += "\n  " + (answer ? agents.current() + ": it has none" : answer.error().why);
  }
  throw Failure{kError,
                fmt::format("No {} with the id {} was found.{}", noun_of(what), printable(what.id), reasons)};
}

int deregister_services(Agents agents, const std::vector<std::string>& ids,
                        const std::vector<std::string>& files, Format format) {
  if (ids.empty() && files.empty()) throw Failure{kBadArguments, "Give the id of an instance, or --file"};
  auto all = files.empty() ? std::vector<Registration>() : registrations_in(files);
  std::ranges::reverse(all);  // checks before the services that take theirs along
  for (const auto& id : ids) all.push_back({Registration::Kind::service, id, "", "", ""});
  for (const auto& each : all) deregister_one(agents, each, format);
  return kOk;
}

void define_service_flags(CLI::App& app, ServiceFlags& flags) {
  auto* files =
      app.add_option("file", flags.files, "Consul's service files, JSON or HCL, or directories of them");
  const auto add = [&](const char* name, auto& value, const char* help) {
    return app.add_option(name, value, help)->allow_extra_args(false)->excludes(files);
  };
  add("--name", flags.name, "the service");
  add("--id", flags.id, "this instance, on its node; the name if not given");
  add("--address", flags.address, "where it listens; the node's address if not given");
  add("--port", flags.port, "its port");
  add("--tag", flags.tags, "a tag; may be repeated");
  add("--meta", flags.meta, "KEY=VALUE; may be repeated");
  add("--http", flags.http, "check that this URL answers 2xx");
  add("--tcp", flags.tcp, "check that HOST:PORT takes a connection");
  add("--grpc", flags.grpc, "check HOST:PORT[/SERVICE] by gRPC's health service");
  add("--interval", flags.interval, "between two checks")->capture_default_str();
  add("--ttl", flags.ttl, "it reports its health itself, at least so often");
}

}  // namespace

int service_verb(std::vector<std::string> args) {
  Command command("service", "Services of a keyspace with Consul's model: register, deregister, list, watch.",
                  R"(EXAMPLES
  quorate service register --name web --port 8080 --http http://localhost:8080/health
  quorate service register /etc/consul.d        Consul's service files
  quorate service list                          all services, and their tags
  quorate service list web --passing            its instances: id, address, status, node, tags
  quorate service watch web                     + came, - went, ~ changed; until Ctrl-C
  quorate service deregister web

A service belongs to the node where it is registered, and that node runs its checks.
Without --endpoints: CONSUL_HTTP_ADDR, else the local cluster of 'quorate dev --model consul', else 127.0.0.1:8500.)");
  std::string token;
  command.app().add_option("--token", token, "the secret of an ACL token")->envname("CONSUL_HTTP_TOKEN");
  ServiceFlags flags;
  define_service_flags(
      command.sub("register", "Register a service, or replace it.",
                  [&] { return register_services({command, token}, flags, command.format()); }),
      flags);
  std::vector<std::string> ids;
  auto& remove = command.sub("deregister", "Remove an instance, at the first endpoint that has it.", [&] {
    return deregister_services({command, token}, ids, flags.files, command.format());
  });
  remove.add_option("id", ids, "the instance");
  remove.add_option("--file", flags.files, "all that this service file or directory defines")
      ->allow_extra_args(false);
  ServiceChoice choice;
  auto& list = command.sub("list", "Show all services, or the instances of one.", [&] {
    Agents agents(command, token);
    return list_services(agents, choice, command.format());
  });
  auto& follow = command.sub("watch", "Show them, and then what changes, until interrupted.", [&]() -> int {
    Agents agents(command, token);
    watch_services(agents, choice, command.format());
  });
  for (auto* app : {&list, &follow}) {
    app->add_option("name", choice.name, "the service");
    app->add_option("--tag", choice.tags, "only instances with this tag; may be repeated")
        ->allow_extra_args(false);
    app->add_flag("--passing", choice.passing, "only instances whose checks all pass");
    app->add_flag("--stale", choice.stale, "what the node knows itself; works without a quorum");
  }
  return command.run(std::move(args));
}

}  // namespace quorate::cli
