#include "ethereum/api/batch.h"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace quorate::api::ethereum {
namespace {

constexpr std::size_t most_in_batch = 1000;

const boost::json::value* member_of(const boost::json::value& request, const char* name) {
  return request.is_object() ? request.get_object().if_contains(name) : nullptr;
}

const boost::json::string* method_name(const boost::json::value& request) {
  const auto* name = member_of(request, "method");
  return name != nullptr ? name->if_string() : nullptr;
}

}  // namespace

std::string response(std::string_view id, const Answer& answer) {
  Object fields;
  fields.json("jsonrpc", "\"2.0\"").json("id", id);
  if (answer) return fields.json("result", *answer).end();
  Object error;
  error.json("code", std::to_string(answer.error().code)).text("message", answer.error().message);
  if (answer.error().code == Error::reverted) error.data("data", answer.error().data);
  return fields.json("error", error.end()).end();
}

void Batch::begin(Ledger& ledger, Turns& turns, std::weak_ptr<Asker> asker, std::string_view text) {
  const auto refuse = [&asker](Error::Code code, const std::string& why) {
    asker.lock()->answer(response("null", failure(code, why)), {});
  };
  const auto batch = std::make_shared<Batch>(ledger, turns, asker);
  // Parsed, each value takes more room than its text.
  const auto values = std::ranges::count_if(text, [](char c) { return c == ',' || c == '[' || c == ':'; });
  const std::size_t bytes = text.size() + 32 * static_cast<std::size_t>(values);
  if (!batch->backlog_->takes(bytes)) return refuse(Error::over_limit, port_is_full);
  batch->hold(bytes);
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  boost::json::error_code error;
  batch->message_ = boost::json::parse(text, error);
  if (error) return refuse(Error::unreadable, "the request is no JSON: " + error.message());
  const auto* list = batch->message_.if_array();
  if (list != nullptr && (list->empty() || list->size() > most_in_batch))
    return refuse(Error::invalid_request, "a batch has from 1 to 1,000 requests");
  batch->requests_ = list != nullptr ? std::span<const boost::json::value>(list->data(), list->size())
                                     : std::span<const boost::json::value>(&batch->message_, 1);
  batch->answers_.resize(batch->requests_.size());
  const bool reads = std::ranges::any_of(batch->requests_, [&ledger](const auto& request) {
    const auto* name = method_name(request);
    const Method* method = name != nullptr ? find_method(*name) : nullptr;
    return method != nullptr && (method->needs == Method::Needs::current ||
                                 (method->needs == Method::Needs::genesis && !ledger.model.head()));
  });
  if (!reads) return batch->take_turn();
  ledger.backend.read([batch](const replica::Outcome<Index>& outcome) {
    batch->current_ = outcome.has_value();
    if (!batch->asker_.expired()) batch->take_turn();
  });
}

void Batch::hold(std::size_t bytes) {
  held_ += bytes;
  backlog_->bytes += bytes;
}

void Batch::take_turn() {
  turns_.add(false, [self = shared_from_this()] { return self->asker_.expired() || self->work(); });
}

bool Batch::work() {
  while (!steps_ || go_on()) {
    if (next_ == requests_.size() || asker_.expired()) return true;
    if (ledger_.pace.spent()) break;
    ledger_.pace.spend(10);
    const std::size_t index = next_++;
    try {
      ledger_.oldest_named = ledger_.model.head() ? ledger_.height() : 0;
      Plan planned = plan(requests_[index]);
      oldest_named_ = ledger_.oldest_named;
      if (auto* result = std::get_if<std::string>(&planned)) {
        note(index, std::move(*result));
      } else if (const auto* later = std::get_if<Later>(&planned)) {
        (*later)([self = shared_from_this(), index](const Answer& answer) { self->note(index, answer); });
      } else {
        steps_.emplace(std::move(std::get<Work>(planned).steps));
        if (!std::get<Work>(planned).heavy) continue;
        turns_.add(true, [self = shared_from_this()] {
          if (self->asker_.expired()) return true;
          if (!self->go_on()) return false;
          self->take_turn();
          return true;
        });
        return true;
      }
    } catch (const Error& error) {
      note(index, std::unexpected(error));
    }
  }
  return false;
}

bool Batch::go_on() {
  const bool pruned = oldest_named_ < ledger_.model.earliest();
  if (!pruned && !steps_->go_on()) return false;
  note(next_ - 1, pruned ? std::unexpected(ledger_.pruned()) : steps_->result());
  steps_.reset();
  return true;
}

Plan Batch::plan(const boost::json::value& request) {
  const auto* name = method_name(request);
  const auto* id = member_of(request, "id");
  if (name == nullptr || (id != nullptr && id->is_structured()))
    throw Error{Error::invalid_request, "a request is an object with a method, its params, and a plain id"};
  const Method* method = find_method(*name);
  if (method == nullptr)
    throw Error{Error::no_such_method, "the method " + shortened(*name) + " does not exist/is not available"};
  const Given params(member_of(request, "params"), "params");
  for (std::size_t i = method->most_params; i < params.size(); ++i) {
    if (params[i]) params[i].fail("is more than " + std::string(method->name) + " takes");
  }
  const auto asker = asker_.lock();
  if (bytes_ > most_answer_bytes) throw Error{Error::over_limit, "the answers to this batch exceed 25 MiB"};
  if (backlog_->full()) throw Error{Error::over_limit, port_is_full};
  if (std::string progress = method->name == "eth_syncing" ? ledger_.backend.syncing() : "";
      !progress.empty())
    return progress;
  if (method->needs == Method::Needs::operator_) {
    if (std::string why = asker->why_no_operator(); !why.empty()) throw Error{Error::refused, std::move(why)};
  } else if (method->needs != Method::Needs::nothing) {
    if (!current_ && (method->needs == Method::Needs::current || !ledger_.model.head()))
      throw Error{Error::unavailable,
                  "too few members answered in time, so this node may lack the latest block"};
    if (std::string why = ledger_.backend.obstacle(); !why.empty())
      throw Error{Error::unavailable, std::move(why)};
  }
  if (method->plan != nullptr) return method->plan(ledger_, params);
  if (method->name == "eth_subscribe")
    return json_text(subscriptions_.emplace_back(asker->subscribe(params)));
  return asker->unsubscribe(params[0].text()) ? "true" : "false";
}

void Batch::note(std::size_t index, const Answer& answer) {
  const auto* id = member_of(requests_[index], "id");
  const bool notification = id == nullptr && method_name(requests_[index]) != nullptr;
  if (!notification)
    answers_[index] =
        response(id == nullptr || id->is_structured() ? "null" : boost::json::serialize(*id), answer);
  bytes_ += answers_[index].size();
  hold(answers_[index].size());
  const auto asker = asker_.lock();
  if (++answered_ < answers_.size() || !asker) return;
  if (!message_.is_array() || bytes_ == 0) return asker->answer(std::move(answers_[0]), subscriptions_);
  List all;
  for (const std::string& each : answers_) {
    if (!each.empty()) all.add(each);
  }
  asker->answer(all.end(), subscriptions_);
}

}  // namespace quorate::api::ethereum
